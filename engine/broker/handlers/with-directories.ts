import type { Handle } from '../api.ts';
import type { Respond } from '../api-response.ts';
import type { Request } from '../request.ts';
import type { BrokerServices, LogDirectoryView } from '../services.ts';

type DirectoryHandler<Req, Res> = (
  request: Req,
  directories: readonly LogDirectoryView[],
  context: Request,
  services: BrokerServices,
  respond: Respond<Res>,
) => void;

/** Looks the log directories up before each request. An error that the handler throws fails that request alone. */
export function withDirectories<Req, Res>(handle: DirectoryHandler<Req, Res>): Handle<Req, Res, BrokerServices> {
  return (request, context, services, respond) => {
    services.logDirectories((directories) => {
      try {
        handle(request, directories, context, services, respond);
      } catch (error) {
        services.fail(context, error);
      }
    });
  };
}
