import { errorCode } from '../../protocol/errors.ts';
import { describeQuotas, quotaFilterProblem } from '../../security/describe-quotas.ts';
import type { HandlerOf } from '../handler.ts';

/** DescribeClientQuotas, versions 0 and 1 (KIP-546). */
export const handleDescribeClientQuotas: HandlerOf<'DescribeClientQuotas'> = (
  request,
  _context,
  { quotas },
  respond,
) => {
  const problem = quotaFilterProblem(request);
  if (problem === null) {
    respond({ entries: describeQuotas(quotas.values(), request) });
    return;
  }
  const code = problem.isUnsupported ? errorCode.UNSUPPORTED_VERSION : errorCode.INVALID_REQUEST;
  respond({ errorCode: code, errorMessage: problem.message, entries: null });
};
