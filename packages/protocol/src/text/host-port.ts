/** Parses HOST:PORT, with an IPv6 host in brackets and a port of 0 … 65535; else undefined. */
export function parseHostPort(text: string): { host: string; port: number } | undefined {
  const match = /^(?:\[([^\]]+)\]|([^:]+)):(\d{1,5})$/.exec(text);
  const [host, port] = [match?.[1] ?? match?.[2], Number(match?.[3])];
  return host === undefined || !(port <= 65_535) ? undefined : { host, port };
}

/** Quotes HOST:PORT for a command that people paste, since a shell treats brackets as a glob. */
export function hostPortForShell(address: string): string {
  return address.startsWith('[') ? `"${address}"` : address;
}
