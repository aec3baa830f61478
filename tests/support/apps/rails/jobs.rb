# frozen_string_literal: true

# The app's Sidekiq job. As a program, this is the worker.
require 'sidekiq'

# how often it looks for retries that are due, in seconds
Sidekiq.options[:poll_interval_average] = 1

# Appends its ID to the file `runs`.
class RecordJob
  include Sidekiq::Worker
  sidekiq_retry_in { 1 }

  def perform(id)
    if id.start_with?('flaky') && !File.exist?(id)
      File.write(id, '')
      raise 'the first attempt fails'
    end
    File.write('runs', "#{id}\n", mode: 'a')
  end
end

if $PROGRAM_NAME == __FILE__ && !defined?(Sidekiq::CLI)
  require 'sidekiq/cli'
  Sidekiq::CLI.instance.tap { |cli| cli.parse(['--require', __FILE__, '--concurrency', '2']) }.run
end
