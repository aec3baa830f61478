<?php
// Has Laravel store one value in Redis, with the prefixes of a new project: php laravel.php PORT visitor|user|cache
declare(strict_types=1);

use Illuminate\Auth\GenericUser;
use Illuminate\Http\Request;
use Illuminate\Session\Middleware\StartSession;

// Laravel 8 is older than Debian's PHP
error_reporting(E_ALL & ~E_DEPRECATED);
foreach (['Auth', 'Cache', 'Config', 'Container', 'Hashing', 'Http', 'Redis', 'Routing', 'Session'] as $part) {
    require_once "Illuminate/$part/autoload.php";
}
[, $port, $what] = $argv;

$app = Illuminate\Container\Container::getInstance();
$app['config'] = new Illuminate\Config\Repository([
    'cache' => [
        'default' => 'redis',
        'prefix' => 'laravel_cache',
        'stores' => ['redis' => ['driver' => 'redis', 'connection' => 'default']],
    ],
    'session' => [
        'driver' => 'redis',
        'lifetime' => 120,
        'expire_on_close' => false,
        'lottery' => [0, 100],
        'cookie' => 'laravel_session',
        'path' => '/',
        'domain' => null,
    ],
]);
$app['redis'] = new Illuminate\Redis\RedisManager($app, 'phpredis', [
    'options' => ['prefix' => 'laravel_database_'],
    'default' => ['host' => '127.0.0.1', 'port' => $port],
]);
$app['cache'] = new Illuminate\Cache\CacheManager($app);

if ($what === 'cache') {
    $app['cache']->put('order:' . bin2hex(random_bytes(4)), ['user_id' => 17, 'total' => 1990], 3600);
    exit;
}

$request = Request::create('https://shop.example.com/login');
$request->setRouteResolver(fn () => new Illuminate\Routing\Route('GET', '/login', fn () => null));
$middleware = new StartSession(new Illuminate\Session\SessionManager($app));
$middleware->handle($request, function (Request $request) use ($what) {
    if ($what === 'user') {
        $users = new Illuminate\Auth\EloquentUserProvider(new Illuminate\Hashing\BcryptHasher(), GenericUser::class);
        $guard = new Illuminate\Auth\SessionGuard('web', $users, $request->session(), $request);
        $guard->login(new GenericUser(['id' => 17]));
    }
    return new Illuminate\Http\Response();
});
