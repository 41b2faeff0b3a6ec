/** The first bytes of a `holdfast volume send` stream. The version follows them. */
export const SEND_STREAM_MAGIC = 'HFSEND';
