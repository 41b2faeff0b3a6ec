/** What a stream of `holdfast volume send` begins with, before its version. */
export const SEND_STREAM_MAGIC = 'HFSEND';
