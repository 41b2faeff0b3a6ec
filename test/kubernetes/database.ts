/** PostgreSQL in a StatefulSet, and a client outside all nodes. */
import type { Kubernetes } from '../lab/kubernetes.ts';
import { killGroup, launch, run } from '../lab/processes.ts';
import { POSTGRES, POSTGRES_IMAGE, POSTGRES_UID } from './images.ts';

const SERVE = `
if [ ! -e /data/pg ]; then
  rm -rf /data/new; initdb -D /data/new -A trust --locale C
  echo 'host all all all trust' >>/data/new/pg_hba.conf; sync /data/new/pg_hba.conf
  mv /data/new /data/pg; sync /data
fi
exec postgres -D /data/pg -h 0.0.0.0 -k /tmp`;

/** The set 'db', whose pod has the claim 'data-db-0', and stays off the node with the control plane. */
export function databaseSet(): object {
  const labels = { app: 'db' };
  const container = {
    name: 'postgres',
    image: POSTGRES_IMAGE,
    command: ['sh', '-ec', `PATH=$PATH:${POSTGRES}/bin${SERVE}`],
    readinessProbe: { tcpSocket: { port: 5432 }, periodSeconds: 2 },
    volumeMounts: [{ name: 'data', mountPath: '/data' }],
  };
  const matchExpressions = [
    { key: 'kubernetes.io/hostname', operator: 'In', values: ['h2', 'h3'] },
  ];
  const nodes = { nodeSelectorTerms: [{ matchExpressions }] };
  const user = { runAsUser: POSTGRES_UID, fsGroup: POSTGRES_UID };
  const spec = {
    // The lab has no Services.
    hostNetwork: true,
    securityContext: { ...user, fsGroupChangePolicy: 'OnRootMismatch' },
    affinity: { nodeAffinity: { requiredDuringSchedulingIgnoredDuringExecution: nodes } },
    containers: [container],
  };
  const claim = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '512Mi' } } };
  return {
    apiVersion: 'apps/v1',
    kind: 'StatefulSet',
    metadata: { name: 'db' },
    spec: {
      selector: { matchLabels: labels },
      template: { metadata: { labels }, spec },
      volumeClaimTemplates: [{ metadata: { name: 'data' }, spec: claim }],
    },
  };
}

function psql({ lab }: Kubernetes, node: string): string[] {
  const server = ['-h', lab.host(node).address, '-U', 'postgres'];
  return lab.switch.command([`${POSTGRES}/bin/psql`, '-qAt', ...server]);
}

/** The answer of the server on a node. */
export async function query(kubernetes: Kubernetes, node: string, sql: string): Promise<string> {
  return (await run([...psql(kubernetes, node), '-c', sql])).stdout.trim();
}

/** Inserts the rows 1, 2, 3 and so on into `rows`, each in a transaction of its own, until it is stopped. */
export function insertRows(
  kubernetes: Kubernetes,
  node: string,
): { acknowledged(): number; stop(): void } {
  const child = launch(psql(kubernetes, node), ['pipe', 'pipe', 'ignore']);
  let printed = '';
  child.stdout?.on('data', (part: Buffer) => {
    printed += part.toString();
  });
  child.stdin?.end('insert into rows default values returning n \\watch 0.01\n');
  return {
    acknowledged: () => Number(printed.match(/\d+(?=\n)/g)?.at(-1) ?? 0),
    stop: () => killGroup(child, 'SIGKILL'),
  };
}
