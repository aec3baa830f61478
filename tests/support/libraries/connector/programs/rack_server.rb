# redis-rack with the options in RECIPE. It counts the visits of a session, and prints its port when it listens.
require 'rack'
require 'redis-rack'
require 'webrick'

count_visit = lambda do |env|
  session = env['rack.session']
  session['visits'] = session['visits'].to_i + 1
  [200, {}, [session['visits'].to_s]]
end
app = Rack::MockRequest.new(Rack::Session::Redis.new(count_visit, eval(ENV['RECIPE'])))

server = WEBrick::HTTPServer.new(BindAddress: '127.0.0.1', Port: 0, AccessLog: [])
server.mount_proc('/') do |request, response|
  reply = app.post('/', 'HTTP_COOKIE' => request['Cookie'].to_s)
  response['Set-Cookie'] = reply['Set-Cookie'] if reply['Set-Cookie']
  response.body = reply.body
end
puts server[:Port]
$stdout.flush
server.start
