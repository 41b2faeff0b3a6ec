/** The messages of csi.proto as the program sees them. A text or number that was not sent is '' or 0, and a message is null. */

/** Bytes; 0 stands for no bound. */
export interface CapacityRange {
  readonly requiredBytes: number;
  readonly limitBytes: number;
}

/** How many nodes use a volume, and whether they write. */
export type AccessMode =
  | 'UNKNOWN'
  | 'SINGLE_NODE_WRITER'
  | 'SINGLE_NODE_READER_ONLY'
  | 'SINGLE_NODE_SINGLE_WRITER'
  | 'SINGLE_NODE_MULTI_WRITER'
  | 'MULTI_NODE_READER_ONLY'
  | 'MULTI_NODE_SINGLE_WRITER'
  | 'MULTI_NODE_MULTI_WRITER';

/** One way to use a volume: as a raw device (`block`), or as a file system (`mount`). */
export interface VolumeCapability {
  readonly block?: object;
  readonly mount?: { readonly fsType: string; readonly mountFlags: readonly string[] };
  /** A mode of a later specification arrives as its number. */
  readonly accessMode: { readonly mode: AccessMode | number } | null;
}

/** A map of the protocol. */
export type CsiParameters = Readonly<Record<string, string>>;

/** What a new volume begins with; it has one of the two. */
export interface ContentSource {
  readonly snapshot?: { readonly snapshotId: string };
  readonly volume?: { readonly volumeId: string };
}

/** The request of CreateVolume. */
export interface CreateVolumeRequest {
  readonly name: string;
  readonly capacityRange: CapacityRange | null;
  readonly volumeCapabilities: readonly VolumeCapability[];
  readonly parameters: CsiParameters;
  readonly volumeContentSource: ContentSource | null;
}

/** A volume in an answer. `capacityBytes` is 0 for one without a size. */
export interface CsiVolume {
  readonly volumeId: string;
  readonly capacityBytes: number;
  readonly contentSource?: ContentSource | null;
}

/** A snapshot in an answer. `sizeBytes` is the least size of a volume that is restored from it. */
export interface CsiSnapshot {
  readonly snapshotId: string;
  readonly sourceVolumeId: string;
  readonly sizeBytes: number;
  readonly creationTime: { readonly seconds: number; readonly nanos: number };
  readonly readyToUse: boolean;
}

/** Snapshots of one instant, in an answer. */
export interface CsiGroupSnapshot {
  readonly groupSnapshotId: string;
  readonly snapshots: readonly (CsiSnapshot & { readonly groupSnapshotId: string })[];
  readonly creationTime: CsiSnapshot['creationTime'] | undefined;
  readonly readyToUse: boolean;
}

/** What is wrong with a volume. `reason` is one word in CamelCase. */
export interface VolumeHealthEntry {
  readonly status: 'DEGRADED' | 'INACCESSIBLE' | 'DATA_LOSS';
  readonly reason: string;
  readonly message: string;
}

/** Which part of a list is asked for. */
export interface ListRequest {
  readonly maxEntries: number;
  readonly startingToken: string;
}

/** The request of NodePublishVolume. */
export interface PublishRequest {
  readonly volumeId: string;
  readonly targetPath: string;
  readonly volumeCapability: VolumeCapability | null;
  readonly readonly: boolean;
  readonly volumeContext: CsiParameters;
}
