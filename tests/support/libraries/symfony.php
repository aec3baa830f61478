<?php
// Symfony's cache with tags (RedisTagAwareAdapter), on phpredis.
require __DIR__ . '/tagged_pages.php';
require_once 'Symfony/Component/Cache/autoload.php';

/** Symfony only logs errors, and then reports a miss. */
class ThrowingLogger extends Psr\Log\AbstractLogger {
    public function log($level, $message, array $context = []): void {
        throw $context['exception'] ?? new Exception($message);
    }
}

class SymfonyCache implements TaggedCache {
    private Symfony\Component\Cache\Adapter\RedisTagAwareAdapter $cache;

    public function __construct(string $url) {
        $parts = parse_url($url);
        $redis = new Redis;
        $redis->connect($parts['host'], $parts['port']);
        $redis->auth([$parts['user'], $parts['pass']]);
        $this->cache = new Symfony\Component\Cache\Adapter\RedisTagAwareAdapter($redis, 'symfony');
        $this->cache->setLogger(new ThrowingLogger);
    }

    public function save(string $key, string $tag, string $text): void {
        $item = $this->cache->getItem($key)->set($text)->tag($tag)->expiresAfter(3600);
        if (!$this->cache->save($item)) throw new Exception('the page was not saved');
    }

    public function invalidate(string $tag): void {
        if (!$this->cache->invalidateTags([$tag])) throw new Exception('the tag was not invalidated');
    }

    public function find(string $key, string $tag): ?string {
        return $this->cache->getItem($key)->get();
    }
}

cache_pages('Symfony tags', fn () => new SymfonyCache($argv[1]));
