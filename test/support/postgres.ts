/** A PostgreSQL server of the test's own, which listens only on a Unix socket in a temporary folder. */
import { execFile } from 'node:child_process';
import { chownSync, existsSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { promisify } from 'node:util';
import pg from 'pg';
import { Subprocess } from '../../lib/local/process/subprocess.js';

const DEBIAN = '/usr/lib/postgresql';
/** PostgreSQL refuses to run as root. */
const NOBODY = 65_534;
const IS_ROOT = process.getuid?.() === 0;
const AS_USER = IS_ROOT ? ['setpriv', `--reuid=${NOBODY}`, `--regid=${NOBODY}`, '--clear-groups'] : [];

/** The folder of PostgreSQL's programs, if it is installed. */
export const POSTGRES_PROGRAMS: string | undefined = [
  ...(existsSync(DEBIAN) ? readdirSync(DEBIAN).map((version) => join(DEBIAN, version, 'bin')) : []),
  ...(process.env.PATH ?? '').split(delimiter),
].find((folder) => ['initdb', 'postgres', 'psql'].every((program) => existsSync(join(folder, program))));

/** PgBouncer, if it is installed. */
export const PGBOUNCER: string | undefined = ['/usr/sbin', ...(process.env.PATH ?? '').split(delimiter)]
  .map((folder) => join(folder, 'pgbouncer'))
  .find((file) => existsSync(file));

/** The options with which `pg` connects. */
export type Connection = Readonly<{ host: string; port: number; user: string; database: string }>;

export interface Postgres extends AsyncDisposable {
  /** The variables with which `pg` and `psql` connect. */
  readonly env: Readonly<Record<string, string>>;
  readonly connection: Connection;
  rows<Row extends object>(sql: string): Promise<Row[]>;
  /** Starts PgBouncer in transaction mode, on a socket in the same folder. It ends with the server. */
  startPgBouncer(): Promise<Connection>;
}

export async function startPostgres({ fsync = false } = {}): Promise<Postgres> {
  // Not in the run's temporary folder, which only its owner can enter, and whose path may be too long for a socket.
  const folder = mkdtempSync('/tmp/tenure-pg-');
  if (IS_ROOT) chownSync(folder, NOBODY, NOBODY);
  const command = (program: string, ...args: string[]): [string, string[]] => {
    const [file, ...rest] = [...AS_USER, join(POSTGRES_PROGRAMS!, program), '-D', join(folder, 'data'), ...args];
    return [file!, rest];
  };
  const options = { cwd: folder, env: { PATH: process.env.PATH, LC_ALL: 'C' } };
  await promisify(execFile)(...command('initdb', '--no-sync', '--auth=trust', '--username=postgres'), options);
  const server = new Subprocess(
    ...command('postgres', '-c', `fsync=${fsync}`, '-h', '', '-k', folder, '-p', '5432'),
    options,
  );
  await server.waitFor('ready to accept connections');
  const connection = { host: folder, port: 5432, user: 'postgres', database: 'postgres' };
  let bouncer: Subprocess | undefined;
  const pool = new pg.Pool(connection);
  pool.on('error', () => {}); // the server may stop before a connection has closed
  return {
    env: { PGHOST: folder, PGPORT: '5432', PGUSER: 'postgres', PGDATABASE: 'postgres' },
    rows: async (sql) => (await pool.query(sql)).rows,
    connection,
    async startPgBouncer() {
      const settings = [
        '[databases]',
        `postgres = host=${folder} port=5432 user=postgres`,
        '[pgbouncer]',
        `unix_socket_dir = ${folder}`, // without `listen_addr`, it opens no TCP port
        'listen_port = 6432',
        'auth_type = any',
        'pool_mode = transaction',
      ];
      writeFileSync(join(folder, 'pgbouncer.ini'), `${settings.join('\n')}\n`, { mode: 0o644 });
      const [file, ...args] = [...AS_USER, PGBOUNCER!, 'pgbouncer.ini'];
      bouncer = new Subprocess(file!, args, options);
      await bouncer.waitFor('process up');
      return { ...connection, port: 6432 };
    },
    async [Symbol.asyncDispose]() {
      await bouncer?.end();
      await pool.end();
      await server.end('SIGINT'); // a fast shutdown
      rmSync(folder, { recursive: true, force: true });
    },
  };
}
