/**
 * Containers from Linux namespaces, which need no privileges. A rehearsal has its own network, without a route to any
 * other, and its own process ids, so that the kernel kills every process when it ends.
 */
import { execFile } from 'node:child_process';
import { existsSync, mkdirSync, statSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { Subprocess } from '../../../../lib/local/process/subprocess.js';
import { type Image, idsOf } from './dockerfile.js';
import type { Deployment } from './template.js';

/** The arguments of `unshare` that start a rehearsal. */
export const ISOLATED = ['--map-root-user', '--net', '--mount', '--pid', '--mount-proc', '--kill-child'];

/** The range is reserved for documentation. */
const addressOf = (host: number) => `192.0.2.${host}`;
/** The address of the load balancer and of the table. */
export const HUB = addressOf(1);

/** The host provides its libraries, and these of the base image's programs. That has no `curl`, `wget` or `nc`. */
const PROGRAMS = ['sh', 'bash', 'cat', 'env', 'grep', 'head', 'perl', 'sed', 'sleep', 'timeout'];
/** By user id. The container runtime sets `HOME`. */
const HOMES: Readonly<Record<number, string>> = { 0: '/root', 1000: '/home/node' };
const SHARED = ['/lib', '/lib64', '/usr/lib'];
const DEVICES = ['/dev/null', '/dev/urandom'];

const SYSTEM_PATH = ['/usr/sbin', '/usr/bin', '/sbin', '/bin'];
const onHost = (name: string) => SYSTEM_PATH.map((folder) => join(folder, name)).find(existsSync) ?? name;
const run = (name: string, ...args: string[]) => promisify(execFile)(onHost(name), args);
const ip = (words: string) => run('ip', ...words.split(' '));

export async function openNetwork(): Promise<void> {
  await run('mount', '-t', 'tmpfs', 'tmpfs', '/run'); // where `ip` keeps namespaces
  await ip('link set lo up');
  await ip('link add name hub address 02:00:00:00:00:01 type bridge');
  await ip(`address add ${HUB}/24 dev hub`);
  await ip('link set hub up');
}

/** Gives a task its own network interface, as the mode `awsvpc` does. Returns its address. */
export async function addTaskNetwork(task: number): Promise<string> {
  const [name, address] = [`task${task}`, addressOf(10 + task)];
  await ip(`netns add ${name}`);
  await ip(`link add name ${name} master hub up type veth peer name eth0 netns ${name}`);
  for (const words of ['link set lo up', `address add ${address}/24 dev eth0`, 'link set eth0 up'])
    await ip(`-n ${name} ${words}`);
  return address;
}

/** From now on, packets to the task's address get no answer at all, as in a VPC once a task is gone. */
export async function removeTaskNetwork(task: number): Promise<void> {
  await ip(`link set task${task} down`);
  await ip(`neighbour replace ${addressOf(10 + task)} lladdr 02:00:00:00:00:02 nud permanent dev hub`);
}

/** Drops the packets that a task sends to a TCP port, or lets them pass again. */
export async function blockPort(task: number, port: number, isBlocked: boolean): Promise<void> {
  await ip(`-n task${task} rule ${isBlocked ? 'add' : 'delete'} ipproto tcp dport ${port} blackhole`);
}

/** Replaces the resolver for the rehearsal's clients. The mount is invisible outside it. */
export async function useResolver(address: string): Promise<void> {
  writeFileSync('/run/resolv.conf', `nameserver ${address}\n`);
  await run('mount', '--bind', '/run/resolv.conf', '/etc/resolv.conf');
}

/** Completes the image's files with those of its base image. The mounts are invisible outside the rehearsal. */
export async function mountRoot(
  { root }: Image,
  node: string,
  { isReadOnly, containerMiB }: Deployment,
): Promise<void> {
  const create = (path: string, text = '') => {
    mkdirSync(dirname(join(root, path)), { recursive: true });
    writeFileSync(join(root, path), text);
  };
  const mounts = [
    [node, '/usr/local/bin/node'],
    ...PROGRAMS.flatMap((name) => ['/bin', '/usr/bin'].map((folder) => [onHost(name), `${folder}/${name}`])),
    ...[...SHARED, ...DEVICES].map((path) => [path, path]),
  ].filter(([from]) => existsSync(from!)) as [string, string][];
  for (const [from, to] of mounts) {
    if (statSync(from).isDirectory()) mkdirSync(join(root, to), { recursive: true });
    else create(to);
  }
  create('/etc/hosts', '127.0.0.1 localhost\n');
  if (containerMiB !== undefined) {
    // Node reads the files of whichever version of cgroups the host has.
    for (const file of [
      'memory.max',
      'memory.high',
      'memory/memory.limit_in_bytes',
      'memory/memory.soft_limit_in_bytes',
    ])
      create(`/sys/fs/cgroup/${file}`, `${containerMiB * 2 ** 20}\n`);
  }
  mkdirSync(join(root, 'proc'));
  await run('mount', '--bind', '-o', isReadOnly ? 'ro' : 'rw', root, root);
  for (const [from, to] of mounts) await run('mount', '--rbind', '-o', 'ro', from, join(root, to));
  await run('mount', '--rbind', '/proc', join(root, 'proc'));
}

/** The command that runs this one with a task's network interface. */
export const inNetworkOf = (task: number, command: readonly string[]): string[] => [
  onHost('nsenter'),
  `--net=/run/netns/task${task}`,
  ...command,
];

/** Starts a process of a task's container, in a process group of its own. */
export function startInTask(
  task: number,
  image: Image,
  user: string,
  env: NodeJS.ProcessEnv,
  command: readonly string[],
): Subprocess {
  const { uid, gid } = idsOf(user);
  const container = [
    '--cgroup',
    `--map-user=${uid}`,
    `--map-group=${gid}`,
    `--root=${image.root}`,
    `--wd=${image.workdir}`,
  ];
  const [file, ...args] = inNetworkOf(task, [onHost('unshare'), ...container, '--', ...command]);
  return new Subprocess(file!, args, {
    env: { HOME: HOMES[uid] ?? '/', ...env },
    group: true,
    maxOutputChars: 10_000,
  });
}
