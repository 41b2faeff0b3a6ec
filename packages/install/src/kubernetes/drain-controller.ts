/** Does what drain-plan.ts decides. It runs beside each peer, and keeps the guard of its node ready while the budget is right. */

import { renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import type { Admin } from '@holdfast/api/client';
import type { ShownStatus } from '@holdfast/api/shapes/status';
import type { ClusterClient } from '@holdfast/client';
import { codeOf, describeFailure } from '@holdfast/protocol';
import { type Log, pause } from '@holdfast/runtime';
import { z } from 'zod';
import type { DisruptionBudget, KubernetesApi } from './api.ts';
import { type DrainNotes, type DrainPlan, type DrainScene, planDrains } from './drain-plan.ts';
import { STORAGE_NODES } from './storage-label.ts';

/** The chart's name for the budget and the ReplicaSet, and its labels of their pods. */
const GUARD = 'holdfast-guard';
const GUARD_PODS = 'app.kubernetes.io/name=holdfast,app.kubernetes.io/component=guard';
/** Annotations of the budget. */
const NOTES = 'holdfast/notes';
const WAITS_FOR = 'holdfast/waits-for';

/** Milliseconds between two rounds, and for which a guard stays ready after the beginning of one. */
const ROUND_MS = 5_000;
const READY_MS = 30_000;

const STORED_NOTES = z.object({
  guarded: z.record(z.string(), z.number()).default({}),
  emptied: z.array(z.number()).default([]),
});

/** What {@link DrainController} works with. */
export interface DrainControllerParts {
  readonly api: KubernetesApi;
  /** Calls the admin API of this node's peer. */
  readonly admin: Admin;
  readonly connect: () => Promise<ClusterClient>;
  /** The guard logs the file `state` there, and is ready until the time in `ready-until`. Guards outlive upgrades, so these must stay. */
  readonly guardFolder: string;
  readonly log: Log;
}

/** When it fails or is not there, its guard is not ready, and Kubernetes evicts no other. */
export class DrainController {
  readonly #parts: DrainControllerParts;
  #client: ClusterClient | undefined;
  /** Since when nodes have been cordoned and without a guard, by `performance.now()`. */
  #drainedAtMs = new Map<string, number>();
  /** What the cluster has refused in the last round. */
  #refusals: readonly string[] = [];
  #told: string | undefined;

  constructor(parts: DrainControllerParts) {
    this.#parts = parts;
  }

  /** Resolves after the signal. Throws only when the guard's folder cannot be written. */
  async run(signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      await this.#round().catch((error: unknown) => {
        this.#tell(`a drain waits: this node cannot check the cluster: ${describeFailure(error)}`);
      });
      await pause(ROUND_MS, signal);
    }
    this.#tell("a drain waits: the container 'drains' of this node's storage pod does not run");
    await this.#client?.close();
  }

  async #round(): Promise<void> {
    const readyUntilMs = Date.now() + READY_MS;
    const { api, admin } = this.#parts;
    // First, so that it is not opened for reasons that are older than its last change.
    const read = await api.budget(GUARD);
    const status = await admin('GET /v1/status');
    const scene = await this.#scene(status, notesOf(read));
    const plan = planDrains(scene);
    const isActor = plan.actor?.number === status.answeredBy;
    const set = isActor ? await this.#setBudget(read, plan) : undefined;
    const budget = set ?? read;
    const isTooOpen = budget.isOpen && plan.waitsFor !== undefined;
    this.#tell(stateText(budget, plan, scene), isTooOpen ? 0 : readyUntilMs);
    if (set === undefined) return;
    await this.#placeGuards(plan);
    await this.#changePeers(plan);
  }

  async #scene(status: ShownStatus, notes: DrainNotes): Promise<DrainScene> {
    const { api, connect } = this.#parts;
    this.#client ??= await connect();
    const volumes = [
      ...(await this.#client.volumes.list()),
      ...(await this.#client.volumes.trash()),
    ];
    const guards = await api.pods(GUARD_PODS);
    const nodes = await api.nodes(STORAGE_NODES);
    for (const name of Object.keys(notes.guarded)) {
      const unlabelled = nodes.some((node) => node.name === name)
        ? undefined
        : await api.node(name);
      if (unlabelled !== undefined) nodes.push(unlabelled);
    }
    const nowMs = performance.now();
    const drained = nodes
      .filter(({ name, isLeaving }) => isLeaving && guards.every(({ node }) => node !== name))
      .map(({ name }) => [name, this.#drainedAtMs.get(name) ?? nowMs] as const);
    this.#drainedAtMs = new Map(drained);
    const drainedMs = new Map(drained.map(([name, atMs]) => [name, nowMs - atMs]));
    return { status, volumes, guards, nodes, notes, drainedMs };
  }

  /** Undefined when it has changed meanwhile. */
  async #setBudget(
    known: DisruptionBudget,
    plan: DrainPlan,
  ): Promise<DisruptionBudget | undefined> {
    const { waitsFor, notes } = plan;
    const annotations = {
      ...known.annotations,
      [NOTES]: JSON.stringify(notes),
      [WAITS_FOR]: waitsFor === undefined ? '' : [waitsFor, ...this.#refusals].join('; '),
    };
    const wanted = { ...known, isOpen: waitsFor === undefined, annotations };
    try {
      if (!isDeepStrictEqual(wanted, known)) await this.#parts.api.setBudget(GUARD, wanted);
      return wanted;
    } catch (error) {
      if (codeOf(error) === 'CONFLICT') return undefined;
      throw error;
    }
  }

  async #placeGuards({ guardCount, bind, release }: DrainPlan): Promise<void> {
    const { api } = this.#parts;
    await api.scale(GUARD, guardCount);
    for (const { pod, node } of bind) await api.bind(pod, node);
    for (const pod of release) await api.deletePod(pod);
  }

  async #changePeers(plan: DrainPlan): Promise<void> {
    const { admin, log } = this.#parts;
    const routes = {
      activate: 'POST /v1/nodes/{number}/activate',
      drain: 'POST /v1/nodes/{number}/drain',
      remove: 'DELETE /v1/nodes/{number}',
    } as const;
    const refusals: string[] = [];
    for (const change of ['activate', 'drain', 'remove'] as const) {
      for (const { number, name } of plan[change]) {
        await admin(routes[change], { number }).then(
          () => log.info({ event: 'drains.peer-changed', peer: name, change }),
          (error: unknown) =>
            refusals.push(`cannot ${change} '${name}': ${describeFailure(error)}`),
        );
      }
    }
    this.#refusals = refusals;
  }

  /** `readyUntilMs` is since the epoch. */
  #tell(state: string, readyUntilMs = 0): void {
    const { guardFolder, log } = this.#parts;
    const files = { state, 'ready-until': String(Math.floor(readyUntilMs / 1000)) };
    for (const [name, text] of Object.entries(files)) {
      const path = join(guardFolder, name);
      writeFileSync(`${path}.new`, `${text}\n`, { mode: 0o644 });
      renameSync(`${path}.new`, path);
    }
    if (state !== this.#told) log.info({ event: 'drains.state', state });
    this.#told = state;
  }
}

function notesOf({ annotations }: DisruptionBudget): DrainNotes {
  return STORED_NOTES.parse(JSON.parse(annotations[NOTES] ?? '{}'));
}

/** For people. The annotation of a closed budget also has what the cluster has refused. */
function stateText(budget: DisruptionBudget, plan: DrainPlan, { guards }: DrainScene): string {
  const unready = guards.find(({ node, isReady }) => node !== undefined && !isReady);
  const ofGuard = unready && `the guard of node ${unready.node} is not ready; see its log`;
  const ofBudget = budget.isOpen
    ? undefined
    : budget.annotations[WAITS_FOR] || 'the budget is closed';
  const why = ofBudget ?? plan.waitsFor ?? ofGuard;
  return why === undefined ? 'any one storage node may be drained' : `a drain waits: ${why}`;
}
