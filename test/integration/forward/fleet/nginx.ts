/** An nginx of its own on a loopback port, which balances between servers. Its rules for retries are the defaults. */
import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { freePort } from '../../../../lib/local/engine/server.js';
import { Subprocess } from '../../../../lib/local/process/subprocess.js';

/** Debian's is not on an ordinary user's path. */
const PROGRAM = existsSync('/usr/sbin/nginx') ? '/usr/sbin/nginx' : 'nginx';

export interface Tls {
  readonly key: string;
  /** Self-signed, for `localhost`. */
  readonly cert: string;
}

export class Nginx {
  #process: Subprocess | undefined;

  private constructor(
    readonly port: number,
    private readonly folder: string,
    private readonly tls: Tls | undefined,
  ) {}

  /** It starts with the first call of {@link balance}. @param tls for its clients, and for its servers */
  static async in(folder: string, tls: Tls | undefined): Promise<Nginx> {
    if (tls !== undefined) writeFileSync(join(folder, 'tls.pem'), tls.key + tls.cert);
    return new Nginx(await freePort('127.0.0.1'), folder, tls);
  }

  /** Resolves when only these servers get requests, and those of any other have been answered. */
  async balance(ports: readonly number[]): Promise<void> {
    const file = join(this.folder, 'nginx.conf');
    writeFileSync(file, this.#configuration(ports));
    if (this.#process === undefined) {
      this.#process = new Subprocess(PROGRAM, ['-p', this.folder, '-c', file, '-e', 'stderr'], { group: true });
      await this.#process.waitFor(/start worker process \d+\n/);
      return;
    }
    const [, worker] = [...this.#process.output.matchAll(/start worker process (\d+)\n/g)].at(-1)!;
    this.#process.child.kill('SIGHUP');
    await this.#process.waitFor(`worker process ${worker} exited with code 0`);
  }

  async stop(): Promise<void> {
    await this.#process?.end();
  }

  /** One worker, so that the servers take strict turns. Only with TLS are connections to them kept, as is usual. */
  #configuration(ports: readonly number[]): string {
    const withTls = (text: string): string => (this.tls === undefined ? '' : text);
    const temporaryPaths = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'].map(
      (use) => `${use}_temp_path ${use};`,
    );
    return `
      daemon off;
      pid nginx.pid;
      error_log stderr notice;
      worker_processes 1;
      events { worker_connections 4096; }
      http {
        access_log off;
        ${temporaryPaths.join(' ')}
        upstream servers {
          ${ports.map((port) => `server 127.0.0.1:${port};`).join(' ')}
          ${withTls('keepalive 16;')}
        }
        server {
          listen 127.0.0.1:${this.port} ${withTls('ssl')};
          ${withTls('ssl_certificate tls.pem; ssl_certificate_key tls.pem;')}
          location / {
            proxy_pass http${withTls('s')}://servers;
            proxy_set_header Host $host;
            proxy_set_header X-Forwarded-For $proxy_add_x_forwarded_for;
            ${withTls('proxy_http_version 1.1; proxy_set_header Connection "";')}
            ${withTls('proxy_ssl_verify on; proxy_ssl_trusted_certificate tls.pem; proxy_ssl_name localhost;')}
          }
        }
      }`;
  }
}
