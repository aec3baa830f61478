<?php
// What the apps in PHP share: they cache pages with tags, and invalidate every other one. As on a web server, each
// round has a new connection. clients.py describes the output.
error_reporting(E_ALL & ~E_DEPRECATED & ~E_USER_DEPRECATED);

const PAUSE_MICROSECONDS = 50000;

interface TaggedCache {
    /** These three throw an exception unless the server has acknowledged everything. */
    public function save(string $key, string $tag, string $text): void;
    public function invalidate(string $tag): void;
    public function find(string $key, string $tag): ?string;
}

function report(...$words) {
    echo strtr(implode("\t", $words), "\n", ' '), "\n";
}

function has_input_ended(): bool {
    $inputs = [STDIN];
    $none = null;
    return stream_select($inputs, $none, $none, 0, PAUSE_MICROSECONDS) > 0;
}

function cache_pages(string $name, callable $connect) {
    // the text that each page must have; null after its invalidation
    $pages = [];
    $check = function (TaggedCache $cache, int $number) use ($name, &$pages) {
        if ($cache->find("page$number", "tag$number") !== $pages[$number]) report('lost', $name, "page $number");
    };
    for ($number = 0; !has_input_ended(); $number++) {
        try {
            $cache = $connect();
            $cache->save("page$number", "tag$number", "text $number");
            if ($number % 2) $cache->invalidate("tag$number");
            $pages[$number] = $number % 2 ? null : "text $number";
            $check($cache, $number);
            report('ok', $name);
        } catch (Exception $error) {
            report('error', $name, $error->getMessage());
        }
    }
    $cache = $connect();
    foreach (array_keys($pages) as $number) $check($cache, $number);
    report('checked', $name, count($pages));
}
