<?php

use Illuminate\Http\Request;
use Illuminate\Support\Facades\{Auth, Cache, Queue, Redis, Route};

$app = require __DIR__ . '/bootstrap.php';

class Order extends Illuminate\Database\Eloquent\Model
{
    protected $guarded = [];
}

class OwnGuard extends Illuminate\Auth\SessionGuard
{
}

function add_session_pages(): void
{
    Route::get('/sign-in', fn () => '_token=' . csrf_token());
    Route::post('/sign-in', fn () => Auth::loginUsingId(request('user'))->id);
    Route::get('/session', fn () => describe(Auth::id(), session()->all()));
    Route::get('/sign-out', function () {
        if (request('everywhere')) {
            abort_unless(is_int(Redis::executeRaw(['SOJOURN.REVOKE', Auth::id()])), 500);
        }
        Auth::logout();
        session()->invalidate();
        session()->regenerateToken();
    });
    Route::get('/cart', fn () => session()->increment('cart'));
    Route::get('/large', fn () => session(['note' => note()]));
    Route::get('/failed-form', fn () => request()->flash());
    Route::get('/slow', function () {
        session()->increment('visits');
        wait_at_gate();
    });
}

function add_other_pages(): void
{
    Route::get('/page', function () {
        $id = request('id');
        if (getenv('CACHE_MODELS')) {
            Cache::put("model:$id", new Order(['user_id' => $id, 'total' => 1990]), HOUR_SECS);
            Cache::put("token:$id", encrypt('a token'), HOUR_SECS);
        }
        return Cache::remember("order:$id", HOUR_SECS, create_order(...))['version'];
    });
    Route::get('/invalidate', fn () => yes_or_no(Cache::forget('order:' . request('id'))));
    Route::get('/lock', fn () => yes_or_no(Cache::lock(request('name'), HOUR_SECS, request('owner'))->get()));
    Route::get('/unlock', fn () => yes_or_no(Cache::restoreLock(request('name'), request('owner'))->release()));
    Route::get('/limited', function () {
        $limiter = Redis::throttle(request('client'))->allow(3)->every(HOUR_SECS)->block(0);
        return $limiter->then(fn () => 'yes', fn () => 'no');
    });
    Route::get('/job', fn () => Queue::push(new SendInvoice(request('id'))));
    Route::get('/bulk', function () {
        Queue::bulk(array_map(fn ($id) => new SendInvoice($id), explode(',', request('ids'))));
    });
}

$app->booted(function () {
    Auth::provider('any', fn () => new Users());
    if (getenv('OWN_GUARD')) {
        Auth::extend('session', fn ($app, $name) => new OwnGuard($name, new Users(), $app['session.store']));
    }
    Route::middleware('web')->group(add_session_pages(...));
    add_other_pages();
});
(new Kernel($app, $app['router']))->handle(Request::capture())->send();
