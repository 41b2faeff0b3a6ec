/** The one format in which all parts of a host log. The mount's keeper (keeper.sh) writes the same by hand. */

/**
 * Options of pino for one JSON object a line: `level` by name, `time` in ISO 8601 and UTC, `part`, and then the fields of the
 * event. An Error in the field `error` becomes `{code, message, stack?, cause?}`.
 *
 * @param part Which part of the host the lines are about, such as 'peer'. A line may name another in its own fields.
 * @param level The lowest level that is written.
 */
export function logFormat(part: string, level: string) {
  return {
    level,
    base: null,
    timestamp: () => `,"time":"${new Date().toISOString()}"`,
    mixin: () => ({ part }),
    formatters: { level: (label: string) => ({ level: label }) },
    serializers: { error: describe },
  };
}

/** Errors as code, message and cause: what a reader of logs can search for. */
function describe(error: unknown): unknown {
  if (!(error instanceof Error)) return error;
  const { message, cause } = error;
  const code = (error as { code?: unknown }).code;
  const stack = code === undefined || code === 'INTERNAL' ? { stack: error.stack } : {};
  return { code, message, ...stack, ...(cause instanceof Error ? { cause: describe(cause) } : {}) };
}
