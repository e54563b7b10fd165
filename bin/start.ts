/** What `npm start` runs, once all is installed. */
import { main } from '../lib/demo/start.js';

/** The code of a page is loaded when it is opened. Without a terminal, no page opens. */
export const start = (argv: readonly string[]): Promise<number> =>
  main(argv, {
    ofElection: async (options) => (await import('../lib/demo/console/local-source.js')).openLocalConsole(options),
    ofCluster: async (options) => (await import('../lib/demo/console/cluster-console.js')).openClusterConsole(options),
    ofCell: async (options) => {
      const { openCellConsole } = await import('../lib/console/cell-source.js');
      const { zookeeperProtocol } = await import('../lib/zookeeper/protocol.js');
      return openCellConsole({ ...options, protocol: zookeeperProtocol });
    },
  });
