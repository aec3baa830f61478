# Writes through the Sentinel client of redis-rb; see main.py.
require "redis"

$stdout.sync = true
prefix, password, port, *hosts = ARGV
sentinels = hosts.map { |host| { host: host, port: port.to_i } }
store = Redis.new(url: "redis://mymaster", sentinels: sentinels, role: :master, username: "shop", password: password)
(0..).each do |number|
  begin
    store.set("#{prefix}#{number}", number)
    puts number
  rescue Redis::BaseError
    # the next write shows whether the client recovers
  end
  sleep 0.02
end
