/** What `main.ts` has prepared for the rehearsal of one protocol, which runs without access to any network. */
import type { ProtocolName } from '../../../lib/names/protocols.js';
import type { Holder } from './cloud-map/holders.js';
import type { Image } from './fargate/dockerfile.js';
import type { Deployment } from './fargate/template.js';
import type { Options } from './options.js';

export interface Plan
  extends Pick<Options, 'isShort' | 'isLight' | 'isPartial' | 'seed' | 'writeUnits' | 'keepsGoing'> {
  readonly protocol: ProtocolName;
  readonly image: Image;
  /** The binary of the image's Node. */
  readonly node: string;
  readonly deployment: Deployment;
  /** The clients of `--cloud-map`. */
  readonly holders?: readonly Holder[] | undefined;
  /** The program of `--real-servers`. */
  readonly realServer?: string | undefined;
}
