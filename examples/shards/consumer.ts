/** A lane's work that starts a consumer of another library, and a health check that restarts it. */
import { once } from 'node:events';
import type { LaneCheck, LaneWork, OwnedLane } from 'tenure/workforce';

export interface Consumer {
  isConnected(): boolean;
  stop(): Promise<void>;
}

/** Pass the result to `pool.own(me, work, { healthCheck })`. */
export function consuming(startConsumer: (partition: number) => Promise<Consumer>) {
  // #region shards-consumer
  const consumers = new WeakMap<OwnedLane, Consumer>();

  const work: LaneWork = async (lane) => {
    const consumer = await startConsumer(lane.number);
    consumers.set(lane, consumer);
    if (!lane.signal.aborted) await once(lane.signal, 'abort');
    await consumer.stop();
  };
  const healthCheck: LaneCheck = (_signal, lane) => consumers.get(lane)?.isConnected();
  // #endregion
  return { work, healthCheck };
}
