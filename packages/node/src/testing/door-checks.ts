/** Tells which doors of a test's own peer open for a certificate. */
import { X509Certificate } from 'node:crypto';
import { codeOf } from '@holdfast/protocol';
import { portsFrom, RPC, RpcClient } from '@holdfast/rpc';
import {
  type CertificateSubject,
  createRequest,
  describeCertificate,
  issue,
  type KeyPair,
} from '@holdfast/rpc/certificates';
import { type TlsMaterial, WireClient } from '@holdfast/wire';
import { HostileApiCaller } from './hostile/api-caller.ts';
import { LOOPBACK } from './peers.ts';

/** Connections to gRPC, the framed protocol and the admin API of the peer whose first port is given. */
export class DoorChecks {
  readonly rpc: RpcClient;
  readonly wire: WireClient;
  readonly #api: HostileApiCaller;

  constructor(port: number, tls: TlsMaterial) {
    const { clusterId } = describeCertificate(tls.cert).identity;
    const ports = portsFrom(port);
    this.rpc = new RpcClient({ address: `${LOOPBACK}:${ports.grpc}`, clusterId, tls });
    const address = `${LOOPBACK}:${ports.wire}`;
    this.wire = new WireClient({ address, clusterId, tls, connectTimeoutMs: 60_000 });
    this.#api = new HostileApiCaller(ports.admin, tls);
  }

  /** The doors that answer. A call that gets no answer in time throws, since that is no refusal. */
  async open(): Promise<string[]> {
    const [question, patient] = [{ sinceEpoch: Number.MAX_SAFE_INTEGER }, { deadlineMs: 60_000 }];
    const calls = {
      grpc: this.rpc.call(RPC.map, question, patient),
      wire: this.wire.call('registry.map', question, patient),
      admin: this.#api.call('get /v1/caller', {}),
    };
    const doors = Object.entries(calls).map(([door, call]) =>
      call.then(
        () => [door],
        (error: unknown) => (codeOf(error) === 'DEADLINE' ? Promise.reject(error) : []),
      ),
    );
    return (await Promise.all(doors)).flat();
  }

  async close(): Promise<void> {
    this.rpc.close();
    await this.wire.close();
  }
}

/** {@link DoorChecks.open} with new connections. */
export async function openDoors(port: number, tls: TlsMaterial): Promise<string[]> {
  const doors = new DoorChecks(port, tls);
  return doors.open().finally(() => doors.close());
}

/** A certificate for a new key that says all that `cert` says, or `changes`. It trusts the authorities of `ca`. */
export async function lookalike(
  authority: KeyPair,
  { ca, cert }: Pick<TlsMaterial, 'ca' | 'cert'>,
  changes: Partial<CertificateSubject> = {},
): Promise<TlsMaterial> {
  const { request, key } = await createRequest();
  const subject = { ...describeCertificate(cert).identity, ...changes };
  const terms = { serial: new X509Certificate(cert).serialNumber, now: Date.now() };
  return { ca, key, cert: await issue(authority, request, subject, terms) };
}
