<?php
// Session handlers of Symfony, Laravel and Predis: php php_frameworks.php KIND HOST PORT [PORT2 | -] [USER PASSWORD]
//
// KIND is symfony-phpredis, symfony-predis, predis, laravel-phpredis or laravel-predis.
set_error_handler(function ($level, $text) {
    if (!in_array($level, [E_DEPRECATED, E_USER_DEPRECATED])) fail("PHP error: $text");
    return true;
});

function fail($why) {
    fwrite(STDERR, "$why\n" . (new Exception)->getTraceAsString() . "\n");
    exit(1);
}
function same($one, $other) {
    if ($one !== $other) fail(var_export($one, true) . ' does not equal ' . var_export($other, true));
}

[, $kind, $host, $port] = $argv;
$second = ($argv[4] ?? '-') === '-' ? $port : $argv[4];
[$user, $password] = [$argv[5] ?? null, $argv[6] ?? null];
[$family, $client] = [strtok($kind, '-'), strtok('')];
require_once 'Predis/autoload.php';

function predis($host, $port) {
    global $user, $password;
    $credentials = $password === null ? [] : ['password' => $password];
    if ($password !== null && $user !== 'default') $credentials['username'] = $user;
    return new Predis\Client(['host' => $host, 'port' => $port] + $credentials);
}
function phpredis($host, $port) {
    global $user, $password;
    $redis = new Redis;
    $redis->connect($host, (int) $port);
    if ($password !== null) $redis->auth($user === 'default' ? $password : [$user, $password]);
    return $redis;
}
function laravel($host, $port, $client) {
    global $user, $password;
    $app = new Illuminate\Container\Container;
    $username = $user === 'default' ? null : $user;
    $credentials = ['username' => $username, 'password' => $password];
    $connection = ['host' => $host, 'port' => $port, 'database' => 0] + $credentials;
    $config = ['default' => $connection, 'options' => ['prefix' => 'laravel_']];
    return new Illuminate\Redis\RedisManager($app, $client, $config);
}
switch ($family) {
    case 'symfony':
        require_once 'Symfony/Component/HttpFoundation/autoload.php';
        $handler = function ($port) use ($host, $client) {
            $class = 'Symfony\Component\HttpFoundation\Session\Storage\Handler\RedisSessionHandler';
            return new $class($client($host, $port), ['prefix' => 'sf_', 'ttl' => 3600]);
        };
        break;
    case 'predis':
        $handler = function ($port) use ($host) {
            return new Predis\Session\Handler(predis($host, $port), ['gc_maxlifetime' => 3600]);
        };
        break;
    default:
        foreach (['Redis', 'Session', 'Cache', 'Container', 'Support'] as $part) {
            require_once "Illuminate/$part/autoload.php";
        }
        $handler = function ($port) use ($host, $client) {
            $store = new Illuminate\Cache\RedisStore(laravel($host, $port, $client), 'cache:');
            return new Illuminate\Session\CacheBasedSessionHandler(new Illuminate\Cache\Repository($store), 60);
        };
}

[$one, $two] = [$handler($port), $handler($second)];
$id = bin2hex(random_bytes(16));
foreach ([$one, $two] as $each) same($each->open('', 'session'), true);
same($one->read($id), '');
same($one->write($id, 'count|i:1;'), true);
same($two->read($id), 'count|i:1;');
same($two->write($id, "count|i:2;\x00\xff"), true);
same($one->read($id), "count|i:2;\x00\xff");
if (method_exists($one, 'updateTimestamp')) same($one->updateTimestamp($id, "count|i:2;\x00\xff"), true);
same($two->destroy($id), true);
same($one->read($id), '');

if ($family === 'laravel') {
    // the cache and its locks
    $cache = new Illuminate\Cache\RedisStore(laravel($host, $port, $client), 'cache:');
    $other = new Illuminate\Cache\RedisStore(laravel($host, $second, $client), 'cache:');
    same($cache->add('a', 1, 60), true);
    same($other->add('a', 2, 60), false);
    same((int) $other->increment('a', 4), 5);
    same($cache->putMany(['b' => 'x', 'c' => 'y'], 60), true);
    same($other->many(['b', 'c']), ['b' => 'x', 'c' => 'y']);
    [$lock, $contender] = [$cache->lock('stock', 10), $other->lock('stock', 10)];
    same($lock->acquire(), true);
    same($contender->acquire(), false);
    same((bool) $contender->release(), false);
    same((bool) $lock->release(), true);
    same($contender->acquire(), true);
    same((bool) $contender->release(), true);
    foreach (['a', 'b', 'c'] as $key) same((bool) $cache->forget($key), true);
}
echo "ok\n";
