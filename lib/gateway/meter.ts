/** The figures of a gateway, one set for each time between two looks. */

import type { CellMetricName } from '../names/cell-metrics.js';
import type { Context } from '../zookeeper/server/context.js';
import { outstandingOf } from '../zookeeper/server/statistics.js';

export type CellFigures = Readonly<Record<CellMetricName, number>>;

/** Returns the way to look: each call gives the figures since the one before. */
export function meterOf(head: Context): () => CellFigures {
  let before = { answers: 0, totalMs: 0 };
  return () => {
    const { cell, machine, peers, traffic } = head;
    const Answers = traffic.answers - before.answers;
    const tookMs = traffic.totalMs - before.totalMs;
    before = { answers: traffic.answers, totalMs: traffic.totalMs };
    const { nodes, bytes } = machine.size(cell.state);
    return {
      Gateways: Number(cell.isServing),
      Clients: peers.size,
      Answers,
      MeanLatency: tookMs / Math.max(1, Answers),
      Outstanding: outstandingOf(head),
      Nodes: nodes,
      StateSize: bytes,
    };
  };
}
