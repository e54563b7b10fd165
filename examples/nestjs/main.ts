/** A NestJS application to start on several hosts. It needs TENURE_ELECTION and TENURE_TABLE, and the `@nestjs` packages. */
import { Logger, Module } from '@nestjs/common';
import { NestFactory } from '@nestjs/core';
import { Election } from 'tenure';
import { InvoiceJob } from './invoice-job.js';

@Module({ providers: [{ provide: Election, useFactory: () => Election.fromEnvironment() }, InvoiceJob] })
class AppModule {}

const app = await NestFactory.createApplicationContext(AppModule); // or create(), for an HTTP server
app.enableShutdownHooks(); // without it, SIGTERM ends the process and the lease must expire
Logger.log('started');
