/** A NestJS provider whose job runs on the leader only. */
// #region nestjs-job
import { setTimeout as sleep } from 'node:timers/promises';
import { Dependencies, Injectable, Logger, type OnApplicationBootstrap, type OnModuleDestroy } from '@nestjs/common';
import { Election, type Leadership } from 'tenure';

@Injectable()
@Dependencies(Election) // not needed with `emitDecoratorMetadata`
export class InvoiceJob implements OnApplicationBootstrap, OnModuleDestroy {
  private readonly logger = new Logger(InvoiceJob.name);

  constructor(private readonly election: Election) {}

  onApplicationBootstrap(): void {
    this.election.on('error', (error) => this.logger.error(error.message));
    // Not awaited: run() returns only at shutdown, and a standby must finish starting too.
    void this.election.run((leadership) => this.sendInvoices(leadership));
  }

  // The first shutdown hook, so the job ends before other modules close their connections.
  async onModuleDestroy(): Promise<void> {
    await this.election.close(); // stops the job, waits for it, and releases the lease
  }

  private async sendInvoices({ term, signal }: Leadership): Promise<void> {
    while (!signal.aborted) {
      this.logger.log(`sending invoices in term ${term}`); // add `leadership.fence` to each write
      await sleep(1_000, undefined, { signal }).catch(() => {});
    }
    this.logger.log(`stopped in term ${term}`);
  }
}
// #endregion
