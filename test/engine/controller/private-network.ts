/** Simulates hosts as network namespaces connected to one isolated switch. */
import assert from 'node:assert/strict';
import { type CleanupScope, StartedProgram } from '../../packaging/shipped/started-program.ts';
import { runCommand } from '../../support/nodes/run-command.ts';

/** The host number of the switch, where clients run. */
export const switchNumber = 254;

export class PrivateNetwork {
  private readonly t: CleanupScope;
  private readonly pids = new Map<number, number>();

  private constructor(t: CleanupScope) {
    this.t = t;
  }

  /** @param hosts the last octet of each host's address. */
  static async make(t: CleanupScope, hosts: readonly number[]): Promise<PrivateNetwork> {
    const network = new PrivateNetwork(t);
    await network.add(switchNumber, ['ip link add name eth0 type bridge']);
    const ofSwitch = `/proc/${network.pids.get(switchNumber)}/ns/net`;
    for (const host of hosts) {
      await network.add(host, [
        `ip link add name eth0 type veth peer name cable${host} netns ${ofSwitch}`,
        `nsenter --net=${ofSwitch} ip link set cable${host} master eth0 up`,
      ]);
    }
    return network;
  }

  addressOf(host: number): string {
    return `192.0.2.${host}`;
  }

  /** The command prefix that runs a command on the host. */
  on(host: number): string[] {
    return ['nsenter', `--net=/proc/${this.pids.get(host)}/ns/net`];
  }

  /** The standard output of a command on the switch, which must succeed. */
  async run(command: readonly string[], input?: string): Promise<string> {
    const [program, ...words] = [...this.on(switchNumber), ...command];
    const { code, stdout, stderr } = await runCommand(program, words, { input });
    assert.equal(code, 0, `${command.join(' ')}\n${stdout}${stderr}`);
    return stdout;
  }

  async setLinkState(host: number, state: 'up' | 'down'): Promise<void> {
    await this.run(['ip', 'link', 'set', `cable${host}`, state]);
  }

  private async add(host: number, makeDevice: readonly string[]): Promise<void> {
    const bringUp = [`ip address add ${this.addressOf(host)}/24 dev eth0`, 'ip link set eth0 up', 'ip link set lo up'];
    const script = [...makeDevice, ...bringUp, 'echo up', 'exec cat'].join('\n');
    const holder = new StartedProgram(this.t, 'unshare', ['--net', 'sh', '-ec', script], {});
    await holder.prints(/^up$/m);
    this.pids.set(host, holder.child.pid!);
  }
}
