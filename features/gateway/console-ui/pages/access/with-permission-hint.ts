import { Rejection } from '../../rejection.ts';

const notPermitted = 40301;

/** Adds the missing permission to an authorization error. */
export async function withPermissionHint<Response>(operation: string, request: Promise<Response>): Promise<Response> {
  try {
    return await request;
  } catch (error) {
    if (!(error instanceof Rejection) || error.code !== notPermitted) throw error;
    throw new Error(`You are not authorized: this needs ${operation} on the cluster.`);
  }
}
