import type { apiKey } from '../protocol/api-table.ts';
import type { ApiMessages } from '../protocol/generated/api-messages.d.ts';
import type { Handle } from './api.ts';
import type { BrokerServices } from './services.ts';

export type MessagesOf<Name extends keyof typeof apiKey> = ApiMessages[(typeof apiKey)[Name]];

/** The handler of the API with this name, which determines the types of its request and its response. */
export type HandlerOf<Name extends keyof typeof apiKey, Services = BrokerServices> = Handle<
  MessagesOf<Name>['request'],
  MessagesOf<Name>['response'],
  Services
>;
