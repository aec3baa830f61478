<?php
// PHP's sessions in phpredis, their lock, and cached values. collect.py describes the output.
declare(strict_types=1);

const PREFIX = 'PHPREDIS_SESSION:';

function report(string $what, string $key, bool $isSession, ?string $user = null): void
{
    $library = 'PHP ' . PHP_VERSION . ', phpredis ' . phpversion('redis');
    $row = ['library' => $library, 'what' => $what, 'key' => $key, 'is_session' => $isSession, 'user' => $user];
    // after `echo`, PHP would refuse to start a session
    fwrite(STDOUT, json_encode($row) . "\n");
    fgets(STDIN);
}

function writeSession(string $what, array $data, ?string $user): void
{
    session_id(session_create_id());
    session_start();
    $_SESSION = $data;
    session_write_close();
    report($what, PREFIX . session_id(), true, $user);
}

['host' => $host, 'port' => $port] = parse_url($argv[1]);
ini_set('session.save_handler', 'redis');
ini_set('session.save_path', "tcp://$host:$port");

writeSession('user_id as a string', ['user_id' => '17'], '17');
writeSession('user_id as an integer', ['user_id' => 17], '17');
writeSession('user_id after other values', ['basket' => [3, 5], 'note' => 'a|b;"c"', 'total' => 19.9, 'user_id' => 17], '17');
writeSession('anonymous', ['basket' => [3, 5]], null);
writeSession('anonymous, with an ID deeper inside', ['viewed' => ['user_id' => '17']], null);
writeSession('empty session', [], null);

ini_set('redis.session.locking_enabled', '1');
session_id(session_create_id());
session_start();
// the lock holds the host name and the process ID, which do not belong in the table
$redis = new Redis();
$redis->connect($host, $port);
$lock = PREFIX . session_id() . '_LOCK';
$holder = $redis->get($lock);
$redis->set($lock, preg_replace('/^.*\|\d+$/', 'web-1|17', $holder), ['xx']);
report('lock of a session, with another host name and process ID', $lock, false);
$redis->set($lock, $holder, ['xx']);
session_abort();

$redis->setOption(Redis::OPT_SERIALIZER, Redis::SERIALIZER_PHP);
$redis->set('cache:profile:17', ['user_id' => '17', 'plan' => 'pro']);
report('serialized array', 'cache:profile:17', false);
$redis->set('cache:order:1001', (object) ['user_id' => 17, 'total' => 1990]);
report('serialized object', 'cache:order:1001', false);
$redis->set('cache:filter:17', 'user_id|s:2:"17";');
report('serialized string that quotes a session', 'cache:filter:17', false);
