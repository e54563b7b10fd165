/** A job whose schedule comes from the application's configuration, and that only some replicas run. */
import { Injectable } from '@nestjs/common';
import type { Leadership } from 'tenure';
import { TenureJob } from 'tenure/nestjs';

/** Stands for `ConfigService`. */
export abstract class Config {
  abstract getOrThrow(name: string): string;
}

// #region nestjs-config
@Injectable()
export class Reports {
  constructor(private readonly config: Config) {}

  @TenureJob<Reports>(
    'reports',
    function () {
      return { cron: this.config.getOrThrow('REPORTS_CRON'), timeZone: 'Europe/London' };
    },
    function () {
      return { disabled: this.config.getOrThrow('ROLE') !== 'worker' };
    },
  )
  async send(_leadership: Leadership, { firing }: { firing: string }): Promise<void> {
    console.log(`sending the reports of ${firing}`);
  }
}
// #endregion
