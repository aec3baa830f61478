<?php
// Laravel's cache with tags, on Predis.
require __DIR__ . '/tagged_pages.php';
require_once 'Predis/autoload.php';
foreach (['Redis', 'Cache', 'Container', 'Support'] as $part) require_once "Illuminate/$part/autoload.php";

class LaravelCache implements TaggedCache {
    private Illuminate\Cache\Repository $cache;

    public function __construct(string $url) {
        $redis = new Illuminate\Redis\RedisManager(null, 'predis', ['default' => ['url' => $url]]);
        $this->cache = new Illuminate\Cache\Repository(new Illuminate\Cache\RedisStore($redis, 'laravel'));
    }

    public function save(string $key, string $tag, string $text): void {
        if (!$this->cache->tags([$tag])->put($key, $text, 3600)) throw new Exception('the page was not saved');
    }

    public function invalidate(string $tag): void {
        $this->cache->tags([$tag])->flush();
    }

    public function find(string $key, string $tag): ?string {
        return $this->cache->tags([$tag])->get($key);
    }
}

cache_pages('Laravel tags', fn () => new LaravelCache($argv[1]));
