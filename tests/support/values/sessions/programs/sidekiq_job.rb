# Queues a job of Sidekiq about user 17.
require 'sidekiq'

Sidekiq::Client.push('class' => 'SendInvoice', 'args' => [{ 'user_id' => 17 }], 'user_id' => 17)
