import { type Attributes, HoldfastError, type OperationAnswer } from '@holdfast/protocol';

/** The attributes that an operation answers with. Throws INTERNAL when it has none. */
export function attributesOf(answer: OperationAnswer): Attributes {
  if (answer.attributes === undefined)
    throw new HoldfastError('INTERNAL', 'an answer without attributes');
  return answer.attributes;
}

/** Turns ENOENT into ESTALE for open(2), which makes the kernel look up the name again. */
export function staleWhenGone(error: unknown): unknown {
  if (!(error instanceof HoldfastError) || error.code !== 'ENOENT') return error;
  return new HoldfastError('ESTALE', error.message, { cause: error });
}
