/** Keeps the certificate of a long-running process valid. */
import { createPrivateKey, X509Certificate } from 'node:crypto';
import { HoldfastError, LIMITS } from '@holdfast/protocol';
import type { TlsMaterial } from '@holdfast/wire';

/** Milliseconds between checks. The last third of a certificate's life has thousands of them. */
const LOOK_MS = 3_600_000;
/**
 * The interval on a peer's host from the certificate's last day on. The peer renews it at startup,
 * just after this process has read it.
 */
const ENDING_LOOK_MS = 2_000;
/** Fraction of its life after which a certificate is renewed, and the most that jitter adds. */
const DUE_SHARE = 2 / 3;
const JITTER_SHARE = 1 / 20;
const DAY_MS = 86_400_000;

/** What {@link CertificateWatch} works with. */
export interface CertificateWatchOptions {
  /** The certificate in use now. */
  readonly tls: TlsMaterial;
  /** Reads the certificate on disk, which another process of this host may have renewed. */
  readonly read: () => Promise<TlsMaterial>;
  /** Uses a certificate for future connections. */
  readonly use: (tls: TlsMaterial) => void;
  /** Writes a new certificate for the same key to disk. Absent if another process does that. */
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
  #timer: NodeJS.Timeout | undefined;
  #isClosed = false;

  constructor(options: CertificateWatchOptions) {
    this.#options = options;
    this.#tls = options.tls;
    this.#dueShare = DUE_SHARE + options.random() * JITTER_SHARE;
  }

  /** Checks at least every hour from now on. Does not keep the process alive. */
  start(): void {
    if (this.#isClosed) return;
    const isEnding = this.#options.renew === undefined && this.#daysLeft() < 1;
    const look = (): void => void this.look().then(() => this.start());
    this.#timer = setTimeout(look, isEnding ? ENDING_LOOK_MS : LOOK_MS);
    this.#timer.unref();
  }

  /** Stops checking. */
  close(): void {
    this.#isClosed = true;
    clearTimeout(this.#timer);
  }

  /** Checks once, and never throws. A failure is reported, and the old certificate stays in use. */
  async look(): Promise<void> {
    const { renew, report } = this.#options;
    try {
      await this.#takeUp();
      if (renew === undefined || !this.#isDue()) return;
      await renew();
      await this.#takeUp();
      if (this.#isDue())
        throw new HoldfastError('INTERNAL', 'the certificate was renewed, but is as old as before');
    } catch (error) {
      report('certificate.unrenewed', { error, daysLeft: this.#daysLeft() });
    }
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
    if (found.cert === this.#tls.cert) return;
    const certificate = new X509Certificate(found.cert);
    if (found.ca !== this.#tls.ca || !certificate.verify(new X509Certificate(found.ca).publicKey)) {
      const message = 'the certificate on disk is of another cluster: start this process again';
      throw new HoldfastError('WRONG_CLUSTER', message);
    }
    if (!certificate.checkPrivateKey(createPrivateKey(found.key)))
      throw new HoldfastError(
        'CORRUPT',
        'the certificate on disk does not belong to the key beside it',
      );
    if (certificate.validToDate.getTime() <= certificateLife(this.#tls.cert).untilMs) return;
    this.#tls = found;
    use(found);
    report('certificate.renewed', { daysLeft: this.#daysLeft() });
  }
}
