/** How a volume is being removed. */
export interface Removal {
  readonly force: boolean;
  /** Milliseconds that it is to be in the trash; 0: it is deleted at once. */
  readonly keepMs: number;
  /** See TrashOperation. */
  readonly revision: number;
  /** It comes back under this name in the same command that would put it into the trash. */
  readonly renamedTo?: string;
  /** See 'begin-rename'. */
  readonly staysInUse?: true;
}
