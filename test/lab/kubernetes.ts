/** Kubernetes on the hosts of a lab: a real control plane, kubelets and containerd, without a registry. */
import { createHash, randomBytes } from 'node:crypto';
import {
  createReadStream,
  existsSync,
  mkdirSync,
  mkdtempSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { condaPrograms, lacksConda } from '../../scripts/conda-programs.ts';
import { HELM } from '../../scripts/manifests.ts';
import { groupsForKubelets } from './cgroups.ts';
import { LabError } from './errors.ts';
import type { Host } from './host.ts';
import {
  API_ADDRESS,
  BASE_IMAGE,
  containerdSettings,
  controlPlane,
  KUBELET_SETTINGS,
  kubeconfig,
  podNetwork,
} from './kubernetes-settings.ts';
import { Lab } from './lab.ts';
import { type RunOptions, type RunResult, run, waitFor } from './processes.ts';
import { packRootfs } from './rootfs.ts';
import { Switch } from './switch.ts';

/** The package of conda-forge that has the kubelet. */
export const KUBELET = 'kubernetes-node=1.34.3';
const PACKAGES = [
  KUBELET,
  'kubernetes-server=1.34.3',
  'kubernetes-client=1.34.3',
  'etcd=3.4',
  HELM,
];
/** Milliseconds for a part of Kubernetes to come up on a busy machine. */
const START_MS = 300_000;

/** What an image runs, unless a pod says otherwise. */
export interface ImageCommand {
  readonly Entrypoint?: readonly string[];
  readonly Cmd?: readonly string[];
}

const WAIT_FOR_EVER: ImageCommand = { Cmd: ['sh', '-c', 'trap exit TERM; sleep 1000000 & wait'] };

/** Why this machine cannot run Kubernetes, and what to do; undefined when it can. */
export function lacksKubernetes(): string | undefined {
  if (!existsSync('/usr/lib/cni/bridge')) return 'apt-get install containernetworking-plugins';
  try {
    groupsForKubelets();
  } catch (error) {
    return String(error);
  }
  return lacksConda(...PACKAGES);
}

/** Each host is a node of its name, and h1 has the control plane. There are no Services but the API's, and no DNS. */
export class Kubernetes {
  readonly lab: Lab;
  readonly #folder: string;
  /** Folders of the programs. */
  readonly #path: string;

  private constructor(lab: Lab, path: string) {
    this.lab = lab;
    this.#folder = join(lab.root, 'kubernetes');
    this.#path = path;
  }

  /** Makes a lab, and resolves when its nodes take pods. A host that is started again is a node again. Throws LabError. */
  static async up(hosts: number, { keep = false } = {}): Promise<Kubernetes> {
    const reason = lacksKubernetes();
    if (reason !== undefined) throw new LabError(reason);
    const path = await programsPath();
    const lab = await Lab.up({ hosts, kind: 'none', hasKubelets: true, keep });
    const kubernetes = new Kubernetes(lab, path);
    try {
      await kubernetes.#start();
      return kubernetes;
    } catch (error) {
      await lab.down();
      throw error;
    }
  }

  /** That of a lab which is up. */
  static async of(lab: Lab): Promise<Kubernetes> {
    return new Kubernetes(lab, await programsPath());
  }

  /** The command line that runs kubectl, helm or a script as the administrator, outside all hosts. */
  command(argv: readonly string[]): string[] {
    const variables = [
      `PATH=${this.#path}:${process.env['PATH']}`,
      `KUBECONFIG=${join(this.#folder, 'kubeconfig')}`,
      `HOME=${this.#folder}`,
    ];
    return this.lab.switch.command(['env', ...variables, ...argv]);
  }

  kubectl(args: readonly string[], options: RunOptions = {}): Promise<RunResult> {
    return run(this.command(['kubectl', ...args]), { timeoutMs: START_MS + 60_000, ...options });
  }

  /** Creates or changes objects. */
  async apply(...items: readonly object[]): Promise<void> {
    const input = JSON.stringify({ apiVersion: 'v1', kind: 'List', items });
    await this.kubectl(['apply', '--filename=-'], { input });
  }

  /** Puts an image of one layer on every node. `rootfs` is a tar of its files. */
  async image(name: string, rootfs: string, command = WAIT_FOR_EVER): Promise<void> {
    const work = mkdtempSync(join(this.#folder, 'image-'));
    const hash = createHash('sha256');
    await pipeline(createReadStream(rootfs), hash);
    writeJson(join(work, 'config.json'), {
      architecture: process.arch === 'x64' ? 'amd64' : process.arch,
      os: 'linux',
      config: { Env: ['PATH=/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin'], ...command },
      rootfs: { type: 'layers', diff_ids: [`sha256:${hash.digest('hex')}`] },
    });
    writeJson(join(work, 'manifest.json'), [
      { Config: 'config.json', RepoTags: [name], Layers: ['layer.tar'] },
    ]);
    await run(['ln', '-s', rootfs, join(work, 'layer.tar')]);
    const load = `tar -C ${work} -chf - manifest.json config.json layer.tar | ctr -n k8s.io images import -`;
    await Promise.all(
      this.lab.hosts.map((host) => host.exec(['sh', '-c', load], { timeoutMs: START_MS })),
    );
    rmSync(work, { recursive: true });
  }

  async #start(): Promise<void> {
    mkdirSync(this.#folder);
    await this.#makeKeys();
    const rootfs = join(this.#folder, 'busybox.tar');
    await Promise.all([packRootfs(rootfs), ...this.lab.hosts.map((host) => this.#boot(host))]);
    await this.image(BASE_IMAGE, rootfs);
    const succeeds = async (...args: string[]): Promise<boolean> =>
      (await this.kubectl(args, { check: false })).status === 0;
    // No pod is taken before its account is there.
    await waitFor('the control plane', () => succeeds('get', 'serviceaccount/default'), START_MS);
    const nodes = this.lab.hosts.map(({ name }) => `node/${name}`);
    await waitFor('the nodes', () => succeeds('wait', '--for=condition=Ready', ...nodes), START_MS);
  }

  async #makeKeys(): Promise<void> {
    const token = randomBytes(16).toString('hex');
    const subject = ['-subj', '/CN=lab', '-addext', `subjectAltName=IP:${API_ADDRESS}`];
    const files = ['-keyout', 'api.key', '-out', 'api.crt'];
    const cwd = this.#folder;
    await run(['openssl', 'req', '-x509', '-newkey', 'rsa:2048', '-nodes', ...subject, ...files], {
      cwd,
    });
    await run(['openssl', 'genrsa', '-out', 'accounts.key', '2048'], { cwd });
    writeFileSync(join(cwd, 'tokens.csv'), `${token},admin,admin,system:masters\n`);
    writeJson(join(cwd, 'kubeconfig'), kubeconfig(cwd, token));
    writeJson(join(cwd, 'kubelet.json'), KUBELET_SETTINGS);
  }

  /** Each program is started again when it ends, as by systemd: they come up in any order. Their logs are in the host's folder. */
  async #boot(host: Host): Promise<void> {
    const own = join(this.lab.root, host.name);
    mkdirSync(join(own, 'cni'));
    writeJson(join(own, 'cni', 'lab.conflist'), podNetwork(host));
    writeFileSync(join(own, 'containerd.toml'), containerdSettings(join(own, 'cni')));
    const programs = [
      `containerd --config ${own}/containerd.toml`,
      ...(host.number === 1 ? controlPlane(this.#folder) : []),
      `kubelet --config ${this.#folder}/kubelet.json --kubeconfig ${this.#folder}/kubeconfig --node-ip ${host.address}`,
    ];
    const script = [
      '#!/bin/sh -e',
      `PATH=$PATH:${this.#path}`,
      `ip route add default via ${Switch.address(0)}`,
      ...programs.map(
        (line) =>
          `setsid -f sh -c 'while :; do ${line}; sleep 2; done' </dev/null >>${own}/${line.split(' ')[0]}.log 2>&1`,
      ),
      'until ctr version >/dev/null 2>&1; do sleep 0.2; done',
    ].join('\n');
    host.onBoot(script);
    await host.exec(['sh', '-e', '-c', script], { timeoutMs: START_MS });
  }
}

async function programsPath(): Promise<string> {
  const folders: string[] = [];
  for (const spec of PACKAGES) folders.push(await condaPrograms(spec));
  return folders.join(':');
}

function writeJson(path: string, content: unknown): void {
  writeFileSync(path, JSON.stringify(content), { mode: 0o600 });
}
