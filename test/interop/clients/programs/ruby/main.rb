require "pyroscope"

def cpu_seconds
  Process.clock_gettime(Process::CLOCK_THREAD_CPUTIME_ID)
end

def burn
  deadline = cpu_seconds + 3
  state = 1
  100_000.times { state = state * 31 % 1_000_003 } while cpu_seconds < deadline
end

def main
  start = Time.now
  burn
  puts "burn took #{((Time.now - start) * 1000).round} ms"
end

Pyroscope.configure do |config|
  config.application_name = ENV.fetch("SERVICE")
  config.server_address = ENV.fetch("SERVER_URL")
  config.basic_auth_username = ENV.fetch("PYROSCOPE_BASIC_AUTH_USER")
  config.basic_auth_password = ENV.fetch("PYROSCOPE_BASIC_AUTH_PASSWORD")
  config.tags = { "region" => "eu" }
end
main
# The SDK uploads every 10 seconds.
sleep 12
Pyroscope.shutdown
