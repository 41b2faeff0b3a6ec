/** The type of an answer after it has travelled as JSON. */

/** A field may be absent, but is never undefined. */
export type Received<Sent> = Sent extends string | number | boolean
  ? Sent
  : { [Field in keyof Sent]: Received<Exclude<Sent[Field], undefined>> };
