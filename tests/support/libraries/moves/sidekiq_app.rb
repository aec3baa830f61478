# A Sidekiq app for the scenario `moves`. As a program, it is the web server, and adds jobs until its input ends.
require "sidekiq"

# how often it looks for delayed jobs, in seconds
Sidekiq.options[:poll_interval_average] = 1

class Record
  include Sidekiq::Worker

  def perform(name)
    File.write("ran", "#{name}\n", mode: "a")
  end
end

if $PROGRAM_NAME == __FILE__
  (1..).each do |number|
    # it slows down, so that a worker that starts late on a busy machine can catch up
    break if IO.select([$stdin], nil, nil, 0.05 + number / 500.0)

    name = "#{ARGV[0]}-#{number}"
    (number % 10).zero? ? Record.perform_in(1, name) : Record.perform_async(name)
    File.write("accepted", "#{name}\n", mode: "a")
  end
end
