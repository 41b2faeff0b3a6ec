/**
 * An authorization plugin for Docker (docs.docker.com/engine/extend/plugins_authorization) that refuses `docker volume create`
 * of a volume that exists with other options. A volume driver is never shown those. An engine that was told to use this asks
 * before and after each call of its API. So it allows whatever it cannot judge: docs/decisions/0015-other-options.md.
 */
import { once } from 'node:events';
import { chmodSync } from 'node:fs';
import { callServer, json, type PluginCall, type PluginReply, sendCall } from './calls.ts';
import { ACTIVATE } from './local-answers.ts';

/** The driver's call that takes what a Create takes, and answers `Difference` when the volume exists and is another kind. */
export const COMPARE = '/Holdfast.Compare';
/** Milliseconds that the engine waits for it. */
export const COMPARE_MS = 1_000;

const BEFORE_CALL = '/AuthZPlugin.AuthZReq';
const CREATE_URI = /^(\/v[\d.]+)?\/volumes\/create(\?|$)/;

/** Answers an engine that has it among its `authorization-plugins`. */
export class CreateCheck {
  readonly #frontPath: string;
  readonly #waitMs: number;
  readonly #server = callServer((call) => this.#answer(call));

  /** `frontPath`: where `holdfast run` listens. `waitMs` is for tests. */
  constructor(frontPath: string, waitMs = COMPARE_MS) {
    this.#frontPath = frontPath;
    this.#waitMs = waitMs;
  }

  /** Throws the system's error when there is a file at the path already. */
  async listen(path: string): Promise<void> {
    await once(this.#server.listen(path), 'listening');
    chmodSync(path, 0o600); // whoever may talk to it learns the options of volumes
  }

  /** Removes the socket. */
  close(): void {
    this.#server.close();
  }

  async #answer({ path, body }: PluginCall): Promise<PluginReply> {
    if (path === ACTIVATE) return json({ Implements: ['authz'] });
    const asked = path === BEFORE_CALL ? createIn(body) : undefined;
    if (asked === undefined) return json({ Allow: true });
    const call = { method: 'POST', path: COMPARE, body: JSON.stringify(asked) };
    const reply = await sendCall(this.#frontPath, call, AbortSignal.timeout(this.#waitMs));
    const { Difference } = fieldsOf(reply?.body ?? '');
    return json(
      typeof Difference === 'string' ? { Allow: false, Msg: Difference } : { Allow: true },
    );
  }
}

/** What the driver would be sent, when the engine is asked for a volume of Holdfast with options. */
function createIn(body: string): object | undefined {
  const { RequestMethod, RequestUri, RequestBody } = fieldsOf(body);
  if (RequestMethod !== 'POST' || typeof RequestBody !== 'string') return undefined;
  if (typeof RequestUri !== 'string' || !CREATE_URI.test(RequestUri)) return undefined;
  const { Name, Driver, DriverOpts } = fieldsOf(Buffer.from(RequestBody, 'base64').toString());
  const hasOptions = Object.keys(DriverOpts ?? {}).length > 0;
  return Driver === 'holdfast' && hasOptions ? { Name, Opts: DriverOpts } : undefined;
}

function fieldsOf(text: string): Readonly<Record<string, unknown>> {
  try {
    return { ...(JSON.parse(text) as object) };
  } catch {
    return {}; // the engine repeats a call whose connection broke without its body
  }
}
