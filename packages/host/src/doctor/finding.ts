/** The result of one check: all is well, or what is wrong and what to do. */
export interface Finding {
  readonly check: string;
  readonly ok: boolean;
  /** It is ok, and yet worth a look. */
  readonly isWarning?: true;
  /** May have several lines. */
  readonly message: string;
}

/** A finding that is `fine` when `ok`, else `wrong`. */
export function finding(check: string, ok: boolean, fine: string, wrong: string): Finding {
  return { check, ok, message: ok ? fine : wrong };
}

/** A finding that fails no check. */
export function warning(check: string, message: string): Finding {
  return { check, ok: true, isWarning: true, message };
}
