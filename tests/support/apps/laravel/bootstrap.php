<?php

// Returns the application, with the settings of Laravel's skeleton.

require_once 'Illuminate/autoload.php';
require __DIR__ . '/../shared/shop.php';

use Illuminate\Foundation\Bootstrap;

class User extends Illuminate\Foundation\Auth\User
{
    protected $guarded = [];
}

/** Every ID is a user, so the app needs no database. */
class Users extends Illuminate\Auth\EloquentUserProvider
{
    public function __construct()
    {
    }

    public function retrieveById($identifier)
    {
        return new User(['id' => (int) $identifier]);
    }
}

class SendInvoice implements Illuminate\Contracts\Queue\ShouldQueue
{
    public function __construct(public string $user_id)
    {
    }

    public function handle(): void
    {
        run_job($this->user_id);
    }
}

class Kernel extends Illuminate\Foundation\Http\Kernel
{
    protected $bootstrappers = [
        Bootstrap\RegisterFacades::class,
        Bootstrap\RegisterProviders::class,
        Bootstrap\BootProviders::class,
    ];
    protected $middlewareGroups = ['web' => [
        Illuminate\Cookie\Middleware\EncryptCookies::class,
        Illuminate\Cookie\Middleware\AddQueuedCookiesToResponse::class,
        Illuminate\Session\Middleware\StartSession::class,
        Illuminate\Foundation\Http\Middleware\VerifyCsrfToken::class,
    ]];
}

is_dir('bootstrap/cache') || @mkdir('bootstrap/cache', recursive: true);
$app = new Illuminate\Foundation\Application(getcwd());
$app['env'] = 'production';
$app->singleton(Illuminate\Contracts\Debug\ExceptionHandler::class, Illuminate\Foundation\Exceptions\Handler::class);
$app->instance('config', new Illuminate\Config\Repository([
    'app' => [
        'key' => substr(getenv('SESSION_SECRET'), 0, 32),
        'cipher' => 'AES-256-CBC',
        'locale' => 'en',
        'fallback_locale' => 'en',
        'providers' => Illuminate\Support\ServiceProvider::defaultProviders()->toArray(),
    ],
    'auth' => [
        'defaults' => ['guard' => 'web'],
        'guards' => ['web' => ['driver' => 'session', 'provider' => 'users']],
        'providers' => ['users' => ['driver' => 'any']],
    ],
    'cache' => [
        'default' => 'redis',
        'stores' => ['redis' => ['driver' => 'redis', 'connection' => 'cache', 'lock_connection' => 'default']],
        'prefix' => 'laravel_cache_',
    ],
    'database' => ['redis' => [
        'client' => 'phpredis',
        'options' => ['prefix' => 'laravel_database_'],
        'default' => ['url' => getenv('REDIS_URL'), 'database' => 0],
        'cache' => ['url' => getenv('REDIS_URL'), 'database' => getenv('CACHE_MODELS') ? 0 : 1],
    ]],
    'logging' => ['default' => 'errorlog', 'channels' => ['errorlog' => ['driver' => 'errorlog']]],
    'queue' => ['default' => 'redis', 'connections' => eval('return [' . getenv('QUEUE_RECIPE') . '];')],
    'session' => [
        'driver' => 'redis',
        'serialization' => getenv('STORE') ?: 'php',
        'encrypt' => (bool) getenv('ENCRYPT'),
        'lifetime' => 120,
        'expire_on_close' => false,
        'lottery' => [2, 100],
        'cookie' => 'laravel_session',
        'path' => '/',
        'domain' => null,
        'secure' => false,
    ],
    'view' => ['paths' => [], 'compiled' => getcwd()],
]));
return $app;
