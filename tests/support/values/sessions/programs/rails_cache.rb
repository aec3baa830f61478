# Writes what ActionDispatch::Session::CacheStore passes to the cache, by default in the format of Rails 7.1 and later.
require 'logger'
require 'securerandom'
require 'active_support'
require 'active_support/cache'
require 'active_support/core_ext'

ActiveSupport::Cache.format_version = Float(ENV.fetch('FORMAT', '7.1'))
cache = ActiveSupport::Cache.lookup_store(:redis_cache_store, url: ENV.fetch('REDIS_URL'))
user = { 'warden.user.user.key' => [[17], '$2a$04$abcdefghijklmnopqrstuu'] }
key, value = {
  'visitor' => [nil, { '_csrf_token' => SecureRandom.urlsafe_base64(32) }],
  'signed-in' => [nil, user],
  'large' => [nil, { 'note' => 'Leave it at the door. ' * 100, **user }],
  'record' => ['order/17', { 'user_id' => 17, 'total' => 1990 }]
}.fetch(ARGV.first)
cache.write(key || "_session_id:2::#{SecureRandom.hex(32)}", value, expires_in: 90.minutes)
