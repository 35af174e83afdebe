import { PrismaPg } from '@prisma/adapter-pg';
import type { TransactionOf } from 'tenure';
import { PrismaClient } from './generated/client.ts';

export const db = new PrismaClient({ adapter: new PrismaPg({}) });
type Tx = TransactionOf<typeof db>;

export const SERIALIZABLE = { isolationLevel: 'Serializable' };
export const PATIENT = { timeout: 600_000, maxWait: 600_000 };
export const transaction = (work: (tx: Tx) => Promise<unknown>) => db.$transaction(work, PATIENT);
export const read = async (tx: Tx) => (await tx.account.findFirstOrThrow()).settled;
export const write = (tx: Tx, settled: number) => tx.account.updateMany({ data: { settled } });
export const execute = (tx: Tx, sql: string) => tx.$executeRawUnsafe(sql);
export const close = () => db.$disconnect();
