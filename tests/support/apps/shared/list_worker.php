<?php

// The worker of apps without a queue library. It pops jobs from a list, repeats no command, and ends at any error.

declare(strict_types=1);

require __DIR__ . '/shop.php';

pcntl_sigprocmask(SIG_BLOCK, [SIGTERM]);
$redis = connect();
while (pcntl_sigtimedwait([SIGTERM], nanoseconds: 1) !== SIGTERM) {
    if ($popped = $redis->brPop('jobs', 1)) {
        [, $id] = $popped;
        try {
            run_job($id);
        } catch (DomainException) {
            $redis->lPush('jobs', $id);
        }
    }
}
