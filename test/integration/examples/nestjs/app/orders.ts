/** An HTTP server that submits a task for each request. Its shutdown waits after `onModuleDestroy()` for a line of input. */
import { once } from 'node:events';
import { type BeforeApplicationShutdown, Controller, Module, Post } from '@nestjs/common';
import { NestFactory } from '@nestjs/core';
import { Receipts } from '../../../../../examples/nestjs/receipts.js';

@Controller()
class Orders implements BeforeApplicationShutdown {
  private count = 0;

  constructor(private readonly receipts: Receipts) {}

  @Post()
  async order(): Promise<void> {
    this.count += 1;
    await this.receipts.send(`order-${this.count}`);
  }

  async beforeApplicationShutdown(): Promise<void> {
    console.log('draining');
    await once(process.stdin, 'data');
  }
}

@Module({ controllers: [Orders], providers: [Receipts] })
class AppModule {}

async function bootstrap(): Promise<void> {
  const app = await NestFactory.create(AppModule);
  app.enableShutdownHooks();
  await app.listen(0, '127.0.0.1');
  console.log(`listening on ${await app.getUrl()}.`);
}
void bootstrap();
