/** Copies users and roles. It runs before any key is copied, so no key is ever more exposed than at the source. */
import { advisedForCell } from '../../../base/advised-command.js';
import { show, TenureError } from '../../../base/errors.js';
import { AUTH_SINCE, type Replacement } from '../machine/auth.js';
import { OPERATOR } from '../machine/types.js';
import { deriveKey } from '../server/passwords.js';
import { REFUSALS } from '../server/responses.js';
import { CallError } from './client.js';
import type { Target } from './copier.js';
import type { Source } from './source.js';

const OPEN = 'Authentication is off in the cell, so whoever can connect to a gateway may read and write every key.';
const SHOWN_NAMES = 10;

const listed = (names: readonly string[]): string =>
  names.slice(0, SHOWN_NAMES).map(show).join(', ') +
  (names.length > SHOWN_NAMES ? ` and ${names.length - SHOWN_NAMES} more` : '');

export class ImportedUsers {
  /** The JSON of the last copy. */
  #copied: string | undefined;
  readonly #warnings = new Set<string>();

  constructor(
    private readonly source: Source,
    private readonly target: Target,
    private readonly cell: string,
    private readonly options: { readonly auth?: boolean | undefined; readonly warn?: (message: string) => void },
  ) {}

  /** A watch at the source goes on when authentication is enabled there, so this must precede each of its changes. */
  async copyIfExposed(): Promise<void> {
    if (this.options.auth === false || this.target.state.auth.isEnabled) return;
    if (await this.target.step(() => this.source.hasAuthentication())) await this.copy();
  }

  /** @throws TenureError `BadOption` if the source has authentication, and the cell cannot have the same */
  async copy(): Promise<void> {
    const { source, target } = this;
    const isOn = await target.step(() => source.hasAuthentication());
    const isEnabled = isOn && this.options.auth !== false;
    if (!isOn && target.state.auth.isEnabled)
      return this.#warn('The cell has authentication and the source has none, so the cell keeps its users and roles.');
    if (isOn && !isEnabled && !target.state.auth.isEnabled) this.#warn(OPEN);
    const found = await target
      .step(() => source.usersAndRoles())
      .catch((error: unknown) => {
        if (isEnabled || !(error instanceof CallError) || error.code !== 'BadOption') throw error;
        this.#warn('Users and roles are not copied, because only the role root may read them.');
      });
    if (found === undefined || found.users.length + found.roles.length === 0) return;
    if (target.version < AUTH_SINCE) {
      const upgrade = `Update its gateways, and run ${advisedForCell('upgrade', { cell: this.cell })}.`;
      return this.#cannotCopy(isEnabled, `the cell is at version ${target.version}. ${upgrade}`);
    }
    const json = JSON.stringify([isEnabled, found]);
    if (json === this.#copied && target.state.auth.isEnabled === isEnabled) return;
    await this.#write({ to: 'replace', isEnabled, ...found }, isOn);
    this.#copied = json;
  }

  async #write(change: Replacement, isOn: boolean): Promise<void> {
    const { login } = this.source;
    const verifier = login && (await deriveKey(login.password)).verifier;
    const users = change.users.map(
      ([name, user]) => [name, name === login?.name ? { ...user, verifier } : user] as const,
    );
    const { auth } = this.target.state;
    const before = { user: [...auth.users.keys()], role: [...auth.roles.keys()] };
    const { error } = await this.target.write({ do: 'auth', change: { ...change, users }, as: OPERATOR });
    if (error) return this.#cannotCopy(change.isEnabled, `${REFUSALS[error].message.replace(/^\w+: /, '')}.`);
    for (const kind of ['user', 'role'] as const) {
      const gone = before[kind].filter((name) => !auth[`${kind}s`].has(name));
      if (gone.length > 0) this.#warn(`The cell's ${kind}s that the source lacks were deleted: ${listed(gone)}.`);
    }
    if (isOn && !change.isEnabled) this.#warn(OPEN);
    this.#reportPasswords(change.isEnabled, login?.name);
  }

  #reportPasswords(isEnabled: boolean, admin: string | undefined): void {
    const { users } = this.target.state.auth;
    const lacking = [...users].filter(([, user]) => !user.verifier && !user.noPassword).map(([name]) => name);
    const copied = `Users and roles are copied${isEnabled ? ', and authentication is on in the cell' : ''}.`;
    if (lacking.length === 0) return void this.#warn(copied);
    const how = !isEnabled
      ? 'Run `etcdctl user passwd NAME` at a gateway.'
      : admin !== undefined
        ? `${show(admin)} has kept its password, so run \`etcdctl --user ${admin} user passwd NAME\` at a gateway.`
        : `Begin with ${advisedForCell('passwd root', { cell: this.cell })}, and then run \`etcdctl --user root user passwd NAME\` at a gateway.`;
    this.#warn(
      `${copied} etcd does not give out passwords, so they must be set again for ${listed(lacking)}, unless the user logs in ` +
        `with a certificate. ${how}`,
    );
  }

  #cannotCopy(isNeeded: boolean, why: string): void {
    if (!isNeeded) return void this.#warn(`Users and roles are not copied: ${why}`);
    throw new TenureError(
      'BadOption',
      `${this.source.address.url} has authentication, but its users and roles cannot be copied: ${why} ` +
        'To leave the cell open to everyone instead, add --no-auth.',
    );
  }

  #warn(message: string): void {
    if (!this.#warnings.has(message)) this.options.warn?.(message);
    this.#warnings.add(message);
  }
}
