/** Tries both of the ways in which Tenure sends requests: directly, and through the AWS SDK. */
import { isDeepStrictEqual } from 'node:util';
import { GetItemCommand } from '@aws-sdk/client-dynamodb';
import { sendUpdate } from '../../../dynamo/conditional-update.js';
import { DirectRequests } from '../../../dynamo/direct/sender.js';
import { areDirectRequestsOn, DIRECT_REQUESTS } from '../../../dynamo/direct/setting.js';
import { absent } from '../../../dynamo/expression.js';
import { isThrottling } from '../../../dynamo/failure.js';
import { type Item, toItem } from '../../../dynamo/item.js';
import { type Sender, sendCommand } from '../../../dynamo/send.js';
import type { Connection } from '../../connection.js';
import { retrying } from './client.js';
import { type Check, failed, isDenied, passed, type Result, resultOfError, unchecked } from './findings.js';
import type { Scratch } from './scratch.js';

/** Resolves with what went wrong, if anything did. */
type Probe = (client: Sender) => Promise<string | undefined>;

const TURN_OFF = `Set ${DIRECT_REQUESTS}=false wherever Tenure runs (see docs/reference/doctor.md), and report this.`;
const FIX_SDK = 'Tenure needs both. Look for a proxy, a firewall or instrumentation that treats the SDK differently.';

export function directCheck(scratch: Scratch, connection: Connection): Check {
  const isOn = areDirectRequestsOn();
  const read: Probe = async (client) => {
    await sendCommand(client, new GetItemCommand({ TableName: scratch.tableName, Key: scratch.readableKey }));
    return undefined;
  };

  async function readyToSendDirectly(): Promise<DirectRequests> {
    const sdk = connection.clientWith({ maxAttempts: 1, retryMode: 'standard' });
    const direct = new DirectRequests(sdk, sdk);
    // The first request goes through the SDK. Only the route that it leaves matters here.
    await read(direct).catch(() => {});
    return direct;
  }

  return {
    id: 'requests.direct',
    table: scratch.tableName,
    async run() {
      const key = await scratch.key('direct').catch((error) => (isDenied(error) ? undefined : Promise.reject(error)));
      const probe = key === undefined ? read : writeProbe(scratch, key);
      const bySdk = await probe(scratch.client).catch((error) =>
        isDenied(error) ? Promise.reject(error) : why(error),
      );
      const direct = await readyToSendDirectly();
      const directly = await probe(retrying(direct)).catch(why);
      if (direct.count > 0) return judge(directly, bySdk, isOn);
      return unchecked('no request was direct, because the SDK is instrumented', 'Run this without instrumentation.');
    },
    async runIfUnusable() {
      const works = (client: Sender) =>
        read(client).then(
          () => true,
          () => false,
        );
      const direct = await readyToSendDirectly();
      if (!(await works(direct)) || direct.count === 0 || (await works(scratch.client))) return undefined;
      return failed('direct requests work, but those through the SDK do not', FIX_SDK);
    },
  };
}

/** Throttling says nothing about the way in which a request was sent. */
function why(error: unknown): string {
  if (isThrottling(error)) throw error;
  return resultOfError(error).found;
}

/** Writes bytes and text, and expects them back from a write that succeeds. Then it expects a write to be refused. */
function writeProbe(scratch: Scratch, key: Item): Probe {
  return async (client) => {
    const set = { bytes: Uint8Array.of(0, 127, 255), text: 'Zoë "✓"\n', ...scratch.expiry };
    const { item } = await sendUpdate(client, scratch.tableName, key, { when: [], set, remove: [] });
    if (!isDeepStrictEqual(item, { ...key, ...toItem(set) })) return 'a write returned other values than it stored';
    // The safety checks judge whether it is refused.
    await sendUpdate(client, scratch.tableName, key, { when: [absent('pk')], set, remove: [] });
    return undefined;
  };
}

function judge(directly: string | undefined, bySdk: string | undefined, isOn: boolean): Result {
  if (bySdk !== undefined) {
    return directly === undefined
      ? failed(`direct requests work, but through the SDK ${bySdk}`, FIX_SDK)
      : failed(`directly and through the SDK, ${bySdk}`, 'Check the network and the endpoint, and run this again.');
  }
  if (directly === undefined)
    return passed(
      `requests work directly and through the SDK${isOn ? '' : `, so ${DIRECT_REQUESTS} need not be false`}`,
    );
  const found = `requests work through the SDK, but directly ${directly}`;
  return isOn ? failed(found, TURN_OFF) : passed(`${found}. Keep ${DIRECT_REQUESTS}=false`);
}
