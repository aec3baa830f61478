<?php
// A Laravel app with the settings of its skeleton, and Redis for sessions, cache and queue.
// instances.py describes its pages and variables.
require_once 'Illuminate/autoload.php';

use Illuminate\Foundation\Bootstrap;
use Illuminate\Http\Request;
use Illuminate\Support\Facades\{Auth, Cache, Queue, Redis, Route};

class User extends Illuminate\Foundation\Auth\User {
    protected $guarded = [];
}

class Order extends Illuminate\Database\Eloquent\Model {
    protected $guarded = [];
}

class SendInvoice implements Illuminate\Contracts\Queue\ShouldQueue {
    public function __construct(public string $user_id) {}
}

/** Every ID is a user, so the app needs no database. */
class Users extends Illuminate\Auth\EloquentUserProvider {
    public function __construct() {}

    public function retrieveById($identifier) {
        return new User(['id' => (int) $identifier]);
    }
}

class OwnGuard extends Illuminate\Auth\SessionGuard {}

class Kernel extends Illuminate\Foundation\Http\Kernel {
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

$folder = getcwd() . '/laravel-' . getenv('PORT');
is_dir($folder) || mkdir("$folder/bootstrap/cache", recursive: true);
$app = new Illuminate\Foundation\Application($folder);
$app['env'] = 'production';
$app->singleton(Illuminate\Contracts\Debug\ExceptionHandler::class, Illuminate\Foundation\Exceptions\Handler::class);
$app->instance('config', new Illuminate\Config\Repository([
    'app' => [
        'key' => 'a secret for this test, 32 bytes',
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
        'stores' => ['redis' => ['driver' => 'redis', 'connection' => 'default']],
        'prefix' => 'laravel_cache_',
    ],
    'database' => ['redis' => [
        'client' => 'phpredis',
        'options' => ['prefix' => 'laravel_database_'],
        'default' => ['url' => getenv('REDIS_URL')],
    ]],
    'logging' => ['default' => 'errorlog', 'channels' => ['errorlog' => ['driver' => 'errorlog']]],
    'queue' => ['default' => 'redis', 'connections' => ['redis' => ['driver' => 'redis', 'queue' => 'default']]],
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
    'view' => ['paths' => [], 'compiled' => $folder],
]));

$app->booted(function () {
    Auth::provider('any', fn () => new Users);
    if (getenv('OWN_GUARD')) Auth::extend('session', fn ($app, $name) => new OwnGuard($name, new Users, $app['session.store']));
    Route::middleware('web')->group(function () {
        Route::get('/sign-in', fn () => '_token=' . csrf_token());
        Route::post('/sign-in', function (Request $request) {
            Auth::loginUsingId($request->input('user'));
        });
        Route::get('/user', fn () => (string) Auth::id());
        Route::get('/sign-out', function (Request $request) {
            if ($request->has('everywhere')) Redis::executeRaw(['SOJOURN.REVOKE', Auth::id()]);
            Auth::logout();
            $request->session()->invalidate();
            $request->session()->regenerateToken();
        });
        Route::get('/large', fn () => session(['note' => str_repeat('Leave it at the door. ', 100)]));
        Route::get('/slow', function (Request $request) {
            $request->session()->increment('visits');
            fread(fsockopen('127.0.0.1', $request->integer('gate')), 1);
        });
        Route::get('/failed-form', function (Request $request) {
            $request->validate(['amount' => 'required']);
        });
    });
    Route::get('/cache', function (Request $request) {
        $user = $request->input('user');
        Cache::put("order:$user", ['user_id' => $user, 'total' => 1990], 3600);
        Cache::put("model:$user", new Order(['user_id' => $user, 'total' => 1990]), 3600);
    });
    Route::get('/cached', function (Request $request) {
        $user = $request->input('user');
        return Cache::has("model:$user") ? Cache::get("order:$user")['user_id'] ?? '' : '';
    });
    Route::get('/secret', function (Request $request) {
        foreach (['token:' . $request->input('user'), sha1('a URL')] as $key) Cache::put($key, encrypt('a token'), 3600);
    });
    Route::get('/job', function (Request $request) {
        Queue::push(new SendInvoice($request->input('user')));
    });
});

(new Kernel($app, $app['router']))->handle(Request::capture())->send();
