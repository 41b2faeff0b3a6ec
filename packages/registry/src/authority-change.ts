/** The registry's commands for replacing the certificate authority. All since feature level 3. */
import type { AuthorityPeer, AuthorityStep, PeerNumber } from '@holdfast/protocol';

/** A part of RegistryChange. Keys are public ones: SubjectPublicKeyInfo in base64. */
export type AuthorityChange =
  /** Puts the key of a member on record that has joined without one. CONFLICT if it has another, and during a replacement. */
  | { readonly op: 'note-peer-key'; readonly peer: PeerNumber; readonly key: string }
  | { readonly op: 'note-client-key'; readonly name: string; readonly key: string }
  /**
   * Begins a replacement, and ends all tokens. `peers` has every member. CONFLICT while another is under way, when `number` is
   * not higher than the last, or when members or their keys have changed.
   */
  | {
      readonly op: 'begin-authority';
      readonly number: number;
      readonly cert: string;
      readonly waitMs: number;
      readonly peers: readonly Omit<AuthorityPeer, 'reached'>[];
      readonly clients: readonly string[];
    }
  /** A peer has completed a step of the authority of this number. No change if it had come further. */
  | {
      readonly op: 'note-peer-authority';
      readonly number: number;
      readonly peer: PeerNumber;
      readonly step: AuthorityStep;
    }
  /** A client uses a certificate of the authority of this number. */
  | { readonly op: 'note-client-authority'; readonly number: number; readonly name: string }
  /** Ends the step `from`. No change in another. CONFLICT unless a majority of each shard has completed it. */
  | { readonly op: 'advance-authority'; readonly number: number; readonly from: AuthorityStep };
