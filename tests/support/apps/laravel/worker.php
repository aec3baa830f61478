<?php

// What `artisan queue:work --sleep=1 --tries=2` does.

$app = require __DIR__ . '/bootstrap.php';
(new Kernel($app, $app['router']))->bootstrap();
$maintenance = new Illuminate\Foundation\FileBasedMaintenanceMode();
$app->instance(Illuminate\Contracts\Foundation\MaintenanceMode::class, $maintenance);
exit($app['queue.worker']->daemon('redis', 'default', new Illuminate\Queue\WorkerOptions(sleep: 1, maxTries: 2)));
