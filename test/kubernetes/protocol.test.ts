// @module-tag long
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { inflateRawSync } from 'node:zlib';
import protobuf from 'protobufjs';
import descriptor from 'protobufjs/ext/descriptor.js';
import { expect, it } from 'vitest';
import { condaPrograms, lacksConda } from '../../scripts/conda-programs.ts';
import { KUBELET } from '../lab/kubernetes.ts';

const OURS = join(import.meta.dirname, '../../packages/csi-driver/src/protocol/csi.proto');
/** How Go keeps a descriptor in a program: the header of gzip, RFC 1952, without a name or a time. */
const GZIP_HEADER = Buffer.from('1f8b08000000000002ff', 'hex');

type DescribedFile = Readonly<Record<'messageType' | 'service', readonly object[]>>;
/** What the extension adds to the classes of protobufjs. */
type DescriptorReader = { fromDescriptor(described: object): protobuf.ReflectionObject };

function protocolIn(program: Buffer): protobuf.Root {
  for (let at = program.indexOf(GZIP_HEADER); at >= 0; at = program.indexOf(GZIP_HEADER, at + 1)) {
    const bytes = inflateRawSync(program.subarray(at + GZIP_HEADER.length));
    if (!bytes.subarray(0, 80).includes('/csi.proto')) continue;
    // Part by part, because the file imports others, without which the whole cannot be read.
    const file = descriptor.FileDescriptorProto.decode(bytes) as unknown as DescribedFile;
    const { Type, Service } = protobuf as unknown as Record<'Type' | 'Service', DescriptorReader>;
    const root = new protobuf.Root();
    for (const one of file.messageType) root.define('csi.v1').add(Type.fromDescriptor(one));
    for (const one of file.service) root.define('csi.v1').add(Service.fromDescriptor(one));
    return root;
  }
  throw new Error('the kubelet has no descriptor of csi.proto');
}

const lastPart = (type: string): string => type.split('.').at(-1) ?? '';

/** A descriptor has a map as a list of entries, whose type is named after the field. */
function typeOf(field: protobuf.Field): string {
  const type = lastPart(field.type);
  if (field.map || /.Entry$/.test(type)) return 'map';
  return field.repeated ? `repeated ${type}` : type;
}

/** One line for each call, field and value. */
function linesOf(part: protobuf.ReflectionObject): string[] {
  const lines: string[] = [];
  if (part instanceof protobuf.Enum)
    lines.push(...Object.entries(part.values).map(([name, number]) => `${name} = ${number}`));
  if (part instanceof protobuf.Type)
    lines.push(...part.fieldsArray.map((one) => `${typeOf(one)} ${one.name} = ${one.id}`));
  if (part instanceof protobuf.Service)
    for (const { name, requestType, responseType } of part.methodsArray)
      lines.push(`${name}(${lastPart(requestType)}): ${lastPart(responseType)}`);
  const inner = (part as Partial<protobuf.Namespace>).nestedArray ?? [];
  return [...lines.map((line) => `${part.fullName}: ${line}`), ...inner.flatMap(linesOf)];
}

it("has each call, field and value as the kubelet's own descriptor of CSI has it", async (context) => {
  const reason = lacksConda(KUBELET);
  context.skip(reason !== undefined, reason);
  const kubelet = readFileSync(join(await condaPrograms(KUBELET), 'kubelet'));
  const theirs = new Set(linesOf(protocolIn(kubelet)));
  const root = new protobuf.Root().loadSync(OURS);
  // The calls for a volume's health came with CSI 1.13, which this kubelet does not have yet.
  const ours = linesOf(root).filter((line) => line.startsWith('.csi.') && !/health/i.test(line));
  expect(ours.length).toBeGreaterThan(100);
  expect(ours.filter((line) => !theirs.has(line))).toEqual([]);
});
