/** Keeps the certificate of a long-running process valid, also through a replacement of the authority. */
import { createPrivateKey, X509Certificate } from 'node:crypto';
import { type ClusterAuthority, HoldfastError, LIMITS } from '@holdfast/protocol';
import { Workers } from '@holdfast/runtime';
import { clientTask, issuerOf, type TlsMaterial } from '@holdfast/wire';

/** Milliseconds between checks. The last third of a certificate's life has thousands of them. */
const LOOK_MS = 3_600_000;
/**
 * The interval on a peer's host from the certificate's last day on. The peer renews it at startup,
 * just after this process has read it.
 */
const ENDING_LOOK_MS = 2_000;
/** The interval while this host follows a replacement of the authority. */
const FOLLOWING_LOOK_MS = 250;
/** Milliseconds between two reports of failures in a row. */
const REPORT_MS = 60_000;
/** Fraction of its life after which a certificate is renewed, and the most that jitter adds. */
const DUE_SHARE = 2 / 3;
const JITTER_SHARE = 1 / 20;
const DAY_MS = 86_400_000;

/** What {@link CertificateWatch} works with. */
export interface CertificateWatchOptions {
  /** The certificate in use now. */
  readonly tls: TlsMaterial;
  /** The cluster's newest authority, if it was ever replaced. */
  readonly authority?: () => ClusterAuthority | undefined;
  /** Reads the certificate on disk, which another process of this host may have renewed. */
  readonly read: () => Promise<TlsMaterial>;
  /** Uses a certificate for future connections. */
  readonly use: (tls: TlsMaterial) => void;
  /** Writes a new certificate for the same key to disk, or follows the authority. Absent if another process does that. */
  readonly renew?: () => Promise<void>;
  /** Milliseconds since the epoch. */
  readonly now: () => number;
  /** From 0 up to 1, so that hosts that joined together do not all ask at once. */
  readonly random: () => number;
  readonly report: (event: string, fields: Readonly<Record<string, unknown>>) => void;
}

/** From when to when a certificate (PEM) is valid, in milliseconds since the epoch. Throws CORRUPT. */
export function certificateLife(pem: string): {
  readonly fromMs: number;
  readonly untilMs: number;
  /** The time from issue to expiry. Validity starts earlier, when the cluster was created. */
  readonly lifeMs: number;
} {
  try {
    const { validFromDate, validToDate } = new X509Certificate(pem);
    const [fromMs, untilMs] = [validFromDate.getTime(), validToDate.getTime()];
    return { fromMs, untilMs, lifeMs: Math.min(untilMs - fromMs, LIMITS.certificateValidMs) };
  } catch (cause) {
    throw new HoldfastError('CORRUPT', 'the certificate of this host is malformed', { cause });
  }
}

/** Picks up certificates that other processes have renewed, and renews them in time. */
export class CertificateWatch {
  readonly #options: CertificateWatchOptions;
  readonly #dueShare: number;
  #tls: TlsMaterial;
  readonly #looks = new Workers().add('certificate', ENDING_LOOK_MS, async () => {
    await this.look();
    return this.#pauseMs;
  });
  #state: 'new' | 'started' | 'closed' = 'new';
  #hasFailed = false;
  #reportedAtMs = 0;

  constructor(options: CertificateWatchOptions) {
    this.#options = options;
    this.#tls = options.tls;
    this.#dueShare = DUE_SHARE + options.random() * JITTER_SHARE;
  }

  /** Checks at least every hour from now on. Does not keep the process alive. */
  start(): void {
    this.#begin(this.#pauseMs);
  }

  #begin(delayMs: number): void {
    if (this.#state !== 'new') return;
    this.#state = 'started';
    this.#looks.start(delayMs);
  }

  get #pauseMs(): number {
    const { renew, authority } = this.#options;
    const isEnding = renew === undefined && this.#daysLeft() < 1;
    const isFollowing = (authority?.()?.cert ?? this.#tls.ca) !== this.#tls.ca;
    return isFollowing ? this.#soonMs : isEnding ? ENDING_LOOK_MS : LOOK_MS;
  }

  /** Checks soon, and then as after {@link start}. It may be called as often as one likes. */
  hurry(): void {
    this.#begin(1);
    this.#looks.wake(this.#soonMs);
  }

  get #soonMs(): number {
    return this.#hasFailed ? ENDING_LOOK_MS : FOLLOWING_LOOK_MS;
  }

  /** Stops checking. */
  close(): void {
    this.#state = 'closed';
    void this.#looks.stop(); // a look may wait for a quorum
  }

  /** Checks once, and never throws. A failure is reported, and the old certificate stays in use. */
  async look(): Promise<void> {
    const { renew, report } = this.#options;
    const hadFailed = this.#hasFailed;
    this.#hasFailed = false;
    try {
      await this.#takeUp();
      if (renew === undefined || !(this.#isDue() || this.#hasTask())) return;
      await renew();
      await this.#takeUp();
      if (this.#isDue())
        throw new HoldfastError('INTERNAL', 'the certificate was renewed, but is as old as before');
    } catch (error) {
      this.#hasFailed = true;
      // Looks come every few seconds while no peer answers.
      if (hadFailed && performance.now() - this.#reportedAtMs < REPORT_MS) return;
      this.#reportedAtMs = performance.now();
      report('certificate.unrenewed', { error, daysLeft: this.#daysLeft() });
    }
  }

  #hasTask(): boolean {
    const authority = this.#options.authority?.();
    return authority !== undefined && clientTask(this.#tls, authority) !== undefined;
  }

  #isDue(): boolean {
    const { untilMs, lifeMs } = certificateLife(this.#tls.cert);
    return untilMs - this.#options.now() < lifeMs * (1 - this.#dueShare);
  }

  #daysLeft(): number {
    const { untilMs } = certificateLife(this.#tls.cert);
    return Math.floor((untilMs - this.#options.now()) / DAY_MS);
  }

  async #takeUp(): Promise<void> {
    const { read, use, report } = this.#options;
    const found = await read();
    const { ca, cert, key } = this.#tls;
    if (found.cert === cert && found.ca === ca) return;
    const certificate = new X509Certificate(found.cert);
    const issuer = issuerOf(found.ca, certificate);
    // A host keeps its key through a replacement of the authority.
    if (issuer === undefined || (found.ca !== ca && found.key !== key)) {
      const message = 'the certificate on disk is of another cluster: start this process again';
      throw new HoldfastError('WRONG_CLUSTER', message);
    }
    if (!certificate.checkPrivateKey(createPrivateKey(found.key)))
      throw new HoldfastError(
        'CORRUPT',
        'the certificate on disk does not belong to the key beside it',
      );
    const isSameAuthority = found.ca === ca && issuer === issuerOf(ca, cert);
    if (isSameAuthority && certificate.validToDate.getTime() <= certificateLife(cert).untilMs)
      return;
    this.#tls = found;
    use(found);
    if (found.cert !== cert) report('certificate.renewed', { daysLeft: this.#daysLeft() });
  }
}
