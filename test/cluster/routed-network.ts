/** Hosts with networks of their own, and a router between them that a test can make drop packets. */
import { type ChildProcess, execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { promisify } from 'node:util';

const run = promisify(execFile);

/** Hosts are counted from 1. Nothing is changed in the machine's own network. */
export class RoutedNetwork {
  /** A process for each namespace, the router's first. They end with their input. */
  readonly #holders: ChildProcess[] = [];

  static async make(hosts: number): Promise<RoutedNetwork> {
    const network = new RoutedNetwork();
    await network.#add();
    await network.#run(0, 'echo 1 >/proc/sys/net/ipv4/ip_forward');
    for (let host = 1; host <= hosts; host++) {
      const [link, router] = [`to${host}`, `10.78.${host}.1`];
      await network.#run(
        0,
        `ip link add name ${link} type veth peer name eth0 netns ${await network.#add()}`,
        `ip address add ${router}/24 dev ${link}`,
        `ip link set ${link} up`,
      );
      await network.#run(
        host,
        `ip address add ${network.addressOf(host)}/24 dev eth0`,
        'ip link set eth0 up',
        `ip route add default via ${router}`,
      );
    }
    return network;
  }

  async #add(): Promise<number | undefined> {
    const holder = spawn('unshare', ['-n', 'sh', '-ec', 'ip link set lo up; echo; exec cat']);
    this.#holders.push(holder);
    await Promise.race([once(holder.stdout, 'data'), once(holder, 'exit')]);
    if (holder.exitCode !== null) throw new Error('the network could not be made');
    return holder.pid;
  }

  async #run(host: number, ...lines: readonly string[]): Promise<void> {
    const [command = '', ...rest] = this.commandOf(host);
    await run(command, [...rest, 'sh', '-ec', lines.join('\n')]);
  }

  addressOf(host: number): string {
    return `10.78.${host}.2`;
  }

  /** What to put before a command that is to run on a host. */
  commandOf(host: number): readonly string[] {
    return ['nsenter', '-t', String(this.#holders[host]?.pid), '-n', '--'];
  }

  /** Silently drops what a selector of ip-rule(8) matches, until the function in the answer is called. */
  async drop(selector: string): Promise<() => Promise<void>> {
    await this.#run(0, `ip rule add ${selector} blackhole`);
    return () => this.#run(0, `ip rule del ${selector} blackhole`);
  }

  /** Silently drops packets above 1,300 bytes to and from a host, until the function in the answer is called. */
  async dropLarge(host: number): Promise<() => Promise<void>> {
    const rules = (verb: string): string[] =>
      ['-i', '-o'].map(
        (way) => `iptables ${verb} FORWARD ${way} to${host} -m length --length 1301: -j DROP`,
      );
    await this.#run(0, ...rules('-A'));
    return () => this.#run(0, ...rules('-D'));
  }

  /** Limits a host's link in both directions. */
  async limit(host: number, megabits: number): Promise<void> {
    const bucket = `tbf rate ${megabits}mbit burst 256kb latency 50ms`;
    await this.#run(0, `tc qdisc replace dev to${host} root ${bucket}`);
    await this.#run(host, `tc qdisc replace dev eth0 root ${bucket}`);
  }

  close(): void {
    for (const holder of this.#holders) holder.stdin?.end();
  }
}
