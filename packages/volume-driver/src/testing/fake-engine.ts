import { once } from 'node:events';
import { createServer, type Server, type ServerResponse } from 'node:http';

/** The part of the Docker Engine's API that the driver uses, on a unix socket. */
export class FakeEngine {
  /** Volumes of the driver in running containers. */
  readonly running = new Set<string>();
  hasLiveRestore = false;
  /** Containers with a volume of the driver that do not run: their restart policy, and why they did not start. */
  readonly stopped = new Map<string, { readonly policy: string; readonly error: string }>();
  /** Starts that fail before one succeeds, each with the error as the engine then notes it. */
  readonly failures: string[] = [];
  /** Paths asked, without their query. */
  readonly asked: string[] = [];
  readonly #path: string;
  readonly #driver: string;
  #server: Server | undefined;
  readonly #streams = new Set<ServerResponse>();

  constructor(path: string, driver: string) {
    this.#path = path;
    this.#driver = driver;
  }

  async start(): Promise<void> {
    const server = createServer((request, response) => {
      const path = request.url?.split('?')[0] ?? '';
      this.asked.push(path);
      if (path === '/events') {
        this.#streams.add(response);
        response.writeHead(200).flushHeaders();
        return;
      }
      if (request.method === 'POST') {
        response.statusCode = this.#start(path.split('/')[2] ?? '');
        response.end();
        return;
      }
      const isList = path === '/containers/json' && (request.url ?? '').includes('all=1');
      response.end(JSON.stringify(isList ? this.#stoppedContainers() : this.#answer(path)));
    });
    server.listen(this.#path);
    await once(server, 'listening');
    this.#server = server;
  }

  /** Ends as an engine does: all its connections break. */
  async stop(): Promise<void> {
    const { promise, resolve } = Promise.withResolvers<void>();
    this.#server?.close(() => resolve());
    this.#server?.closeAllConnections();
    await promise;
  }

  /** The status of the answer. */
  #start(id: string): number {
    const error = this.failures.shift();
    const container = this.stopped.get(id);
    if (container === undefined) return 404;
    if (error === undefined) this.stopped.delete(id);
    else this.stopped.set(id, { ...container, error });
    return error === undefined ? 204 : 500;
  }

  #stoppedContainers(): unknown {
    const mounts = [{ Type: 'volume', Name: 'v', Driver: this.#driver }];
    return [...this.stopped.keys()].map((Id) => ({ Id, Mounts: mounts }));
  }

  #answer(path: string): unknown {
    if (path === '/info') return { LiveRestoreEnabled: this.hasLiveRestore };
    if (path === '/volumes') return { Volumes: [] };
    const container = this.stopped.get(path.split('/')[2] ?? '');
    if (container !== undefined) {
      const { policy, error } = container;
      const HostConfig = { RestartPolicy: { Name: policy } };
      return { Name: '/c', State: { Error: error, Running: false }, HostConfig };
    }
    const mounts = [...this.running].map((Name) => ({
      Type: 'volume',
      Name,
      Driver: this.#driver,
    }));
    return [
      {
        Id: 'a',
        Names: ['/web/link', '/shop_db.1.x'],
        Labels: { 'com.docker.swarm.service.name': 'shop_db' },
        Mounts: mounts,
      },
      { Id: 'b', Mounts: [{ Type: 'volume', Name: 'foreign', Driver: 'local' }] },
    ];
  }
}
