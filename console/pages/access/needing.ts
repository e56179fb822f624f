import { Refusal } from '../../refusal.ts';

const notPermitted = 40301;

/** Names the missing permission if the cluster refuses a request for want of one. */
export async function needing<Answer>(operation: string, request: Promise<Answer>): Promise<Answer> {
  try {
    return await request;
  } catch (error) {
    if (!(error instanceof Refusal) || error.code !== notPermitted) throw error;
    throw new Error(`You are not authorized: this needs ${operation} on the cluster.`);
  }
}
