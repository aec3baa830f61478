// connect-redis, with the method that @fastify/session requires of a store since version 11.2.
import { RedisStore } from 'connect-redis';

// A session of an earlier version has no metadata, and its ID serves as its generation.
const COMPARE_AND_SET = `
  local id, expected, session, ttl = unpack(ARGV)
  local stored = redis.call('GET', KEYS[1])
  if not stored then return 0 end
  local metadata = cjson.decode(stored).__fastifySessionMetadata
  if (metadata and metadata.generation or id) ~= expected then return 0 end
  if tonumber(ttl) > 0 then redis.call('SET', KEYS[1], session, 'EX', ttl) else redis.call('DEL', KEYS[1]) end
  return 1`;

export class FastifyStore extends RedisStore {
  compareAndSet(id, generation, session, done) {
    const values = [id, generation, JSON.stringify(session), String(this.getTTL(session))];
    this.client.eval(COMPARE_AND_SET, { keys: [this.prefix + id], arguments: values }).then((isSaved) => {
      if (isSaved) done();
      else done(Object.assign(new Error('the session is gone or replaced'), { code: 'ENOENT' }));
    }, done);
  }
}
