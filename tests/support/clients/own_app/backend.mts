// The requests of docs/integrate/backend.md and of an own form, with the types that openapi-typescript generates.
import createClient from 'openapi-fetch';
import type { paths } from './sojourn.js';

export async function followGuide(baseUrl: string, name: string, secret: string) {
  const api = createClient<paths>({ baseUrl, headers: { authorization: `Basic ${btoa(`${name}:${secret}`)}` } });
  const id = 'zoe@example.com';
  const params = { path: { id } };
  const results = [
    await api.POST('/api/v1/users', { body: { email: id, first_name: 'Zoe', groups: ['pro'] } }),
    await api.POST('/api/v1/users/{id}/invite', { params }),
    await api.POST('/api/v1/users/{id}/invite', { params, body: { next: '/welcome' } }),
    await api.GET('/api/v1/users', { params: { query: { group: 'pro' } } }),
    await api.PATCH('/api/v1/users/{id}', { params, body: { remove_groups: ['pro'] } }),
    await api.PATCH('/api/v1/users/{id}', { params, body: { add_groups: ['staff'] } }),
    await api.POST('/api/v1/signup', { body: { email: id } }),
    await api.POST('/api/v1/signin', { body: { email: id, password: 'wrong' } }),
    await api.POST('/api/v1/users/{id}/{action}', { params: { path: { id, action: 'disable' } } }),
    // @ts-expect-error: the types know the actions
    await api.POST('/api/v1/users/{id}/{action}', { params: { path: { id, action: 'enabel' } } }),
    await api.DELETE('/api/v1/users/{id}', { params }),
    await api.GET('/api/v1/users/{id}', { params }),
  ];
  return results.map(({ response, data, error }) => ({ status: response.status, body: data ?? error }));
}
