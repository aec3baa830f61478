<?php

namespace App;

use Symfony\Bundle\SecurityBundle\Security;
use Symfony\Component\Cache\Adapter\RedisAdapter;
use Symfony\Component\HttpFoundation\{Request, Response};
use Symfony\Component\HttpFoundation\Session\SessionInterface;
use Symfony\Component\Lock\{Key, Lock, Store\RedisStore};
use Symfony\Component\RateLimiter\{RateLimiterFactory, Storage\CacheStorage};
use Symfony\Component\Security\Csrf\CsrfTokenManagerInterface;

class Pages
{
    public function __construct(private Security $security, private CsrfTokenManagerInterface $tokens)
    {
    }

    public function __invoke(string $page, Request $request): Response
    {
        $session = $request->getSession();
        return new Response(match ($page) {
            'sign-in' => '_csrf_token=' . urlencode($this->tokens->getToken('authenticate')),
            'session' => describe($this->user(), $session->all()),
            'sign-out' => $this->signOut(),
            'cart' => $this->increment($session, 'cart'),
            'large' => $session->set('note', note()),
            'failed-form' => $this->saveForm($request),
            'slow' => $this->saveSlowly($session),
            'page' => $this->cachedVersion(new RedisAdapter(connect(), 'pages', HOUR_SECS)),
            'invalidate' => (new RedisAdapter(connect(), 'pages'))->delete("order.{$_GET['id']}"),
            'lock' => yes_or_no($this->lock()->acquire()),
            'unlock' => $this->lock()->release(),
            'limited' => yes_or_no($this->limiters()->create($_GET['client'])->consume()->isAccepted()),
            'job' => connect()->lPush('jobs', $_GET['id']),
            'bulk' => connect()->lPush('jobs', ...explode(',', $_GET['ids'])),
        });
    }

    private function user(): ?string
    {
        return $this->security->getUser()?->getUserIdentifier();
    }

    private function signOut(): void
    {
        if (isset($_GET['everywhere']) && !is_int(connect()->rawCommand('SOJOURN.REVOKE', $this->user()))) {
            throw new \RuntimeException('the revocation has failed');
        }
        $this->security->logout(validateCsrfToken: false);
    }

    private function increment(SessionInterface $session, string $name): int
    {
        $session->set($name, $session->get($name, 0) + 1);
        return $session->get($name);
    }

    private function saveForm(Request $request): void
    {
        $request->getSession()->set('filter', $request->query->all());
        $request->getSession()->set('_security.main.target_path', $request->getRequestUri());
    }

    private function saveSlowly(SessionInterface $session): void
    {
        $this->user();
        $this->increment($session, 'visits');
        wait_at_gate();
    }

    private function cachedVersion(RedisAdapter $cache): string
    {
        if (getenv('CACHE_MODELS')) {
            $cache->get("user.{$_GET['id']}", fn () => new User($_GET['id']));
        }
        return $cache->get("order.{$_GET['id']}", fn () => create_order())['version'];
    }

    private function lock(): Lock
    {
        $key = new Key($_GET['name']);
        $key->setState(RedisStore::class, $_GET['owner']);
        return new Lock($key, new RedisStore(connect()), HOUR_SECS, autoRelease: false);
    }

    private function limiters(): RateLimiterFactory
    {
        $settings = ['id' => 'shop', 'policy' => 'fixed_window', 'limit' => 3, 'interval' => '1 hour'];
        return new RateLimiterFactory($settings, new CacheStorage(new RedisAdapter(connect(), 'limits')));
    }
}
