# Sidekiq with a producer and a worker in one process: plain, bulk, delayed and retried jobs, and their metrics.
# clients.py describes the output.
require 'sidekiq'
require 'sidekiq/api'
require 'sidekiq/metrics/query'

NAME = 'jobs'
RESULT_WAIT_SECS = 60
# how often each job has begun, and how often it has succeeded
ATTEMPTS = Hash.new(0)
RUNS = Hash.new(0)

class RecordJob
  include Sidekiq::Job
  sidekiq_retry_in { 1 }

  # @param number [Integer]
  # @param fails_first [Boolean]
  def perform(number, fails_first = false)
    ATTEMPTS[number] += 1
    raise 'the first attempt fails' if fails_first && ATTEMPTS[number] == 1

    RUNS[number] += 1
  end
end

# @param words [Array<#to_s>]
def report(*words)
  puts words.join("\t").tr("\n", ' ')
end

# @param what [String]
def wait_until(what)
  deadline = Time.now + RESULT_WAIT_SECS
  until yield
    raise "timed out waiting until #{what}" if Time.now > deadline

    sleep 0.01
  end
end

# @param number [Integer]
def enqueue(number)
  case number % 10
  when 1 then RecordJob.perform_bulk([[number]])
  when 2 then RecordJob.perform_in(0.05, number)
  else RecordJob.perform_async(number)
  end
end

$stdout.sync = true
Sidekiq.default_configuration.logger.level = :fatal
worker = Sidekiq.configure_embed do |config|
  config.concurrency = 2
  config.average_scheduled_poll_interval = 0.2
  config[:poll_interval_average] = 0.2
end
worker.run
input = Thread.new { $stdin.read }

# Jobs with negative numbers fail once. A retry waits up to ten seconds more, so only the last check waits for them.
accepted = []
(0..).each do |number|
  begin
    enqueue(number)
    accepted << number
    if (number % 10).zero?
      RecordJob.perform_async(-1 - number, true)
      accepted << (-1 - number)
    end
    wait_until('a job has run') { RUNS[number].positive? }
    report 'ok', NAME
  rescue StandardError => e
    report 'error', NAME, "#{e.class}: #{e.message}"
  end
  break if input.join(0.05)
end

wait_until('the failed jobs have run again') { accepted.all? { |number| RUNS[number].positive? } }
# the worker writes its histograms with BITFIELD, and this reads them with BITFIELD_RO
wait_until('the metrics have a job') do
  Sidekiq::Metrics::Query.new.for_job('RecordJob').job_results['RecordJob'].hist.values.flatten.sum.positive?
end
accepted.each { |number| report 'lost', NAME, "job #{number} ran #{RUNS[number]} times" if RUNS[number] != 1 }
report 'checked', NAME, accepted.size
