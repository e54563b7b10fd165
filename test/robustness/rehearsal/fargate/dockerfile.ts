/** Builds an image without Docker. It knows the instructions that need no container, and throws for any other. */
import { chmodSync, copyFileSync, mkdirSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { basename, dirname, join, resolve } from 'node:path';
import { isLike } from '../../../support/dynamo-rules/policy.js';

export interface Image {
  /** The folder that holds the files which the Dockerfile adds. */
  readonly root: string;
  /** Their owners and modes, by their paths in the image. */
  readonly files: Record<string, { readonly uid: number; readonly gid: number; readonly mode: number }>;
  readonly env: Record<string, string>;
  nodeVersion: string;
  user: string;
  workdir: string;
  entrypoint: string[];
  cmd: string[];
}

/** Those of Node's official images. Each has a group of the same name and id. */
const USERS: Readonly<Record<string, number>> = { root: 0, node: 1000, nobody: 65_534 };
const PATH = '/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin';

/** @param user such as `node` or `1000:1000` */
export function idsOf(user: string): { uid: number; gid: number } {
  const [uid, gid = uid] = user.split(':').map((name) => USERS[name] ?? Number(name));
  if (!Number.isInteger(uid) || !Number.isInteger(gid)) throw new Error(`The base image has no user ${user}.`);
  return { uid: uid!, gid: gid! };
}

export function buildImage(context: string, root: string): Image {
  const image: Image = {
    root,
    files: {},
    env: { PATH },
    nodeVersion: '',
    user: 'root',
    workdir: '/',
    entrypoint: [],
    cmd: [],
  };
  const args: Record<string, string> = {};
  const expanded = (text: string) => text.replace(/\$\{?(\w+)\}?/g, (_, name) => image.env[name] ?? args[name] ?? '');
  mkdirSync(root, { recursive: true });
  for (const line of readFileSync(join(context, 'Dockerfile'), 'utf8').replaceAll('\\\n', '').split('\n')) {
    const [, instruction, rest = ''] = /^\s*([^#\s]\S*)\s*(.*)$/.exec(line) ?? [];
    const base = /(?:^|\/)node:(\d+\.\d+\.\d+)-(?:\w+-)?slim(?:@\S+)?$/.exec(expanded(rest));
    if (instruction === undefined || instruction === 'LABEL' || instruction === 'EXPOSE') continue;
    if (instruction === 'ARG') Object.assign(args, assignments(expanded(rest)));
    else if (instruction === 'ENV' && rest.includes('=')) Object.assign(image.env, assignments(expanded(rest)));
    else if (instruction === 'FROM' && base && image.nodeVersion === '') image.nodeVersion = base[1]!;
    else if (instruction === 'COPY') copy(context, image, expanded(rest).split(/\s+/));
    else if (instruction === 'USER') image.user = expanded(rest);
    else if (instruction === 'WORKDIR') image.workdir = resolve(image.workdir, expanded(rest));
    else if (instruction === 'ENTRYPOINT') image.entrypoint = commandOf(rest);
    else if (instruction === 'CMD') image.cmd = commandOf(rest);
    else throw new Error(`The rehearsal cannot interpret this line of the Dockerfile: ${line}`);
  }
  mkdirSync(join(root, image.workdir), { recursive: true });
  return image;
}

const commandOf = (text: string): string[] => (text.startsWith('[') ? JSON.parse(text) : ['/bin/sh', '-c', text]);

const assignments = (text: string): Record<string, string> =>
  Object.fromEntries(
    [...text.matchAll(/(\w+)=(?:"([^"]*)"|(\S*))/g)].map(([, name, quoted, bare]) => [name, quoted ?? bare]),
  );

/** As in Docker, a file keeps its mode and belongs to root, unless a flag says otherwise. */
function copy(context: string, image: Image, words: readonly string[]): void {
  const { chown = 'root', chmod, ...unknown } = assignments(words.filter((word) => word.startsWith('--')).join(' '));
  if (Object.keys(unknown).length > 0) throw new Error(`The rehearsal cannot interpret COPY ${words.join(' ')}`);
  const patterns = words.filter((word) => !word.startsWith('--'));
  const target = patterns.pop()!;
  for (const pattern of patterns) {
    const names = readdirSync(context).filter((name) => isLike(name, pattern));
    if (names.length === 0) throw new Error(`COPY finds no file ${pattern} in the build context.`);
    for (const name of names) {
      const path = resolve(image.workdir, target, /(^\.|\/)$/.test(target) ? basename(name) : '');
      mkdirSync(dirname(join(image.root, path)), { recursive: true });
      copyFileSync(join(context, name), join(image.root, path));
      const mode = chmod === undefined ? statSync(join(context, name)).mode & 0o777 : Number.parseInt(chmod, 8);
      image.files[path] = { ...idsOf(chown), mode };
    }
  }
}

/**
 * A user namespace has one user, who owns every file. This gives the owner the permissions that `user` would have in
 * the real image.
 */
export function permitAs(user: string, { root, files }: Image): void {
  const { uid, gid } = idsOf(user);
  for (const [path, file] of Object.entries(files)) {
    const bits = uid === 0 ? 7 : (file.mode >> (uid === file.uid ? 6 : gid === file.gid ? 3 : 0)) & 7;
    chmodSync(join(root, path), bits << 6);
  }
}
