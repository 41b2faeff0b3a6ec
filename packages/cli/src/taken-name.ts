/** The cluster's refusals name no options, since the dashboard shows them too. */
import { codeOf, describeFailure, HoldfastError } from '@holdfast/protocol';

/** A handler of a rejection. It throws again, and adds to EEXIST the option that helps. */
export function suggestIfTaken(option: string): (error: unknown) => never {
  return (error) => {
    if (codeOf(error) !== 'EEXIST') throw error;
    throw new HoldfastError('EEXIST', `${describeFailure(error)} (${option})`, { cause: error });
  };
}
