/** Holdfast on a Kubernetes of one node, for the time of one test. */
import { onTestFinished, type TestContext } from 'vitest';
import { Kubernetes, lacksKubernetes } from '../lab/kubernetes.ts';
import { holdfastImage } from './images.ts';
import { Installation } from './installation.ts';

/** Resolves when its pods are ready. Skips the test on a machine that cannot run Kubernetes. */
export async function onOneNode(context: TestContext): Promise<Installation> {
  const lack = lacksKubernetes();
  context.skip(lack !== undefined, lack);
  const kubernetes = await Kubernetes.up(1);
  const holdfast = new Installation(kubernetes);
  onTestFinished(() => kubernetes.lab.down());
  await holdfastImage(kubernetes);
  await kubernetes.kubectl(['label', 'node', 'h1', 'holdfast/storage=true']);
  await holdfast.helm();
  await holdfast.untilRolledOut();
  return holdfast;
}
