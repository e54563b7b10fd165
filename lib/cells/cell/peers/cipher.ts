/**
 * Encrypts and authenticates the messages between gateways with AES-GCM. Each gateway announces an X25519 public key in
 * the log, so only those who may write to the table can send a valid message, and the table holds no secret.
 */
import {
  createCipheriv,
  createDecipheriv,
  createPublicKey,
  diffieHellman,
  generateKeyPairSync,
  hash,
} from 'node:crypto';

const KEY_BYTES = 32;
/** A frame is the sender's id, a counter that is also the nonce, the ciphertext and its tag. */
const ID_BYTES = 8;
const NONCE_BYTES = 12;
const TAG_BYTES = 16;
const HEAD_BYTES = ID_BYTES + NONCE_BYTES;
/** A frame that fewer than this many have overtaken is still accepted. */
const REPLAY_WINDOW = 256;

/** The key pair of one membership. It never leaves the process. */
export class Identity {
  readonly #pair = generateKeyPairSync('x25519');
  /** The `x` of its JWK. Node deadlocks if it collects garbage while it exports a generated key in that format. */
  readonly publicKey: string = this.#pair.publicKey
    .export({ type: 'spki', format: 'der' })
    .subarray(-KEY_BYTES)
    .toString('base64url');

  /** Create one channel per peer: a second one would reuse its nonces. */
  channel(me: number, peer: number, peerKey: string): Channel {
    const publicKey = createPublicKey({ key: { kty: 'OKP', crv: 'X25519', x: peerKey }, format: 'jwk' });
    const secret = diffieHellman({ privateKey: this.#pair.privateKey, publicKey }).toString('hex');
    const keyOf = (from: number, to: number) => Buffer.from(hash('sha256', `${secret} ${from} ${to}`), 'hex');
    return new Channel(me, keyOf(me, peer), keyOf(peer, me));
  }
}

/** The id that a frame claims to come from. */
export const senderOf = (frame: Buffer): number => (frame.length < HEAD_BYTES + TAG_BYTES ? 0 : frame.readDoubleBE());

export class Channel {
  /** The number of frames sent. */
  sent = 0;
  /** The highest number of a frame received. */
  received = 0;
  /** The highest number received with each remainder. */
  readonly #window = new Float64Array(REPLAY_WINDOW);

  constructor(
    private readonly me: number,
    private readonly sendKey: Buffer,
    private readonly receiveKey: Buffer,
  ) {}

  seal(text: string): Buffer {
    this.sent += 1;
    const head = Buffer.alloc(HEAD_BYTES);
    head.writeDoubleBE(this.me);
    head.writeDoubleBE(this.sent, ID_BYTES);
    const cipher = createCipheriv('aes-256-gcm', this.sendKey, head.subarray(ID_BYTES));
    return Buffer.concat([head, cipher.update(text), cipher.final(), cipher.getAuthTag()]);
  }

  /** Returns undefined unless the peer sent this frame to this gateway, and it is not a replay. */
  open(frame: Buffer): string | undefined {
    const number = frame.readDoubleBE(ID_BYTES);
    if (number <= (this.#window[number % REPLAY_WINDOW] ?? number)) return undefined;
    const decipher = createDecipheriv('aes-256-gcm', this.receiveKey, frame.subarray(ID_BYTES, HEAD_BYTES));
    decipher.setAuthTag(frame.subarray(-TAG_BYTES));
    const text = decipher.update(frame.subarray(HEAD_BYTES, -TAG_BYTES));
    try {
      decipher.final();
    } catch {
      return undefined;
    }
    this.#window[number % REPLAY_WINDOW] = number;
    this.received = Math.max(this.received, number);
    return text.toString();
  }
}
