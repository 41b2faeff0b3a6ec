/** The copy in the stage of a move, in the same way for both types of volume. */
import type { ClusterClient } from '@holdfast/client';
import {
  type AttributeProblem,
  type ComparedTrees,
  DirectorySink,
  DirectorySource,
  type TreeSink,
  VolumeSink,
  VolumeSource,
  type VolumeStage,
} from '@holdfast/file-tree';
import { codeOf, type VolumeRecord } from '@holdfast/protocol';
import { mountStaged, type OnThisHost, syncFolder } from '../block/image-files.ts';
import { whenFree } from '../fill-volume.ts';
import { presentOf } from '../snapshot-hold.ts';

/** The files in a stage. */
export interface StagedCopy extends AsyncDisposable {
  readonly tree: ComparedTrees['copy'];
  sink(onAttributeProblem: AttributeProblem): TreeSink;
  /** What was written before is durable, or becomes so before this client's next change in the volume. */
  flush(): Promise<void>;
}

/** Opens what earlier passes have copied. A block volume's image is mounted meanwhile, and throws as `mountStaged`. */
export async function openStagedCopy(
  client: ClusterClient,
  { volume, stage }: { readonly volume: VolumeRecord; readonly stage: VolumeStage },
  options: OnThisHost & { readonly signal: AbortSignal },
): Promise<StagedCopy> {
  if (volume.policy.type === 'block') {
    // The kernel may still be unmounting the image of a pass that has ended.
    const isBusy = (error: unknown): boolean => codeOf(error) === 'EBUSY';
    const mounted = await whenFree(options, () => mountStaged(volume, stage, options), isBusy);
    const trust = { hasCurrentAttributes: true, hasCurrentPages: true };
    return {
      ...mounted,
      tree: new DirectorySource(mounted.folder, { trustOf: () => trust }),
      sink: (onAttributeProblem) =>
        new DirectorySink(mounted.folder, onAttributeProblem, { dropsAllXattrs: true }),
      flush: () => syncFolder(mounted.folder),
    };
  }
  const [fileSystem, root, { signal }] = [client.fileSystem(), presentOf(volume), options];
  const content = new VolumeSource(fileSystem, stage.node, { signal });
  return {
    tree: {
      root: () => new VolumeSource(fileSystem, root, { signal }).root(),
      list: (path, entry) => content.list(path, entry),
    },
    sink: (onAttributeProblem) =>
      new VolumeSink(fileSystem, stage.node, {
        signal,
        onAttributeProblem,
        attributesOfRoot: root,
      }),
    // A client's changes are committed in order.
    flush: async () => {},
    [Symbol.asyncDispose]: async () => {},
  };
}
