<?php
// Laravel's queue with the manual's settings, on phpredis. clients.py describes the output.
foreach (['Queue', 'Redis', 'Events'] as $part) require_once "Illuminate/$part/autoload.php";

use Illuminate\Queue\RedisQueue;

// together, they exceed the 9 MiB that an ordinary step writes
const BACKLOG_JOBS = 600;
const BACKLOG_JOB_BYTES = 20_000;

class CountedJob {
    public static array $started = [];
    private static array $deleted = [];

    public function fire($job, array $data): void {
        ['id' => $id] = $data;
        // only a job whose deletion has failed may return, after `retry_after`
        if (isset(self::$deleted[$id])) report('lost', "job $id ran twice");
        if (isset($data['fails_first']) && $job->attempts() === 1) {
            // as `queue:work` does after an exception
            $job->release();
            return;
        }
        self::$started[$id] = true;
        $job->delete();
        self::$deleted[$id] = true;
    }
}

function report(string $result, string $text = ''): void {
    echo "$result\tjobs\t", strtr($text, "\n", ' '), "\n";
}

function connect(string $url, array $settings): RedisQueue {
    $container = new Illuminate\Container\Container();
    $database = ['default' => ['url' => $url]];
    $redis = new Illuminate\Redis\RedisManager($container, 'phpredis', $database);
    $queue = (new Illuminate\Queue\Connectors\RedisConnector($redis))->connect($settings);
    $queue->setContainer($container);
    return $queue;
}

function run_due_jobs(RedisQueue $queue): void {
    while ($job = $queue->pop()) $job->fire();
}

// One script moves all due jobs, even without `migration_batch_size`.
function check_backlog(string $url, array $settings): void {
    $queue = connect($url, $settings);
    for ($number = 0; $number < BACKLOG_JOBS; $number++) {
        $queue->later(0, CountedJob::class, ['id' => "backlog $number", 'text' => str_repeat('x', BACKLOG_JOB_BYTES)]);
    }
    connect($url, ['migration_batch_size' => null] + $settings)->pop()?->fire();
    $ready = $queue->getConnection()->llen($queue->getQueue(null));
    if ($ready !== BACKLOG_JOBS - 1) report('lost', "only $ready jobs of the backlog are ready to run");
}

function has_input_ended(): bool {
    fread(STDIN, 1);
    return feof(STDIN);
}

['redis' => $settings] = eval(getenv('RECIPE'));
check_backlog($argv[1], ['queue' => 'backlog'] + $settings);
$queue = connect($argv[1], $settings);
$accepted = [];

stream_set_blocking(STDIN, false);
for ($number = 0; !has_input_ended(); $number++) {
    // like `queue:work`, this continues after an exception
    try {
        $queue->push(CountedJob::class, ['id' => "immediate $number"]);
        $accepted[] = "immediate $number";
        $queue->later(0, CountedJob::class, ['id' => "delayed $number"]);
        $accepted[] = "delayed $number";
        $queue->bulk([CountedJob::class], ['id' => "bulk $number", 'fails_first' => true]);
        $accepted[] = "bulk $number";
        run_due_jobs($queue);
        report('ok');
    } catch (Exception $error) {
        report('error', $error->getMessage());
    }
}

run_due_jobs($queue);
foreach ($accepted as $id) {
    if (!isset(CountedJob::$started[$id])) report('lost', "job $id never ran");
}
report('checked', count($accepted));
