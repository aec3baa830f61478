# frozen_string_literal: true

require 'logger'
require 'socket'
require 'rails'
require 'active_record/railtie'
require 'action_controller/railtie'
require 'bcrypt'
require 'devise'
require 'redis-actionpack'
require 'rack/handler/webrick'
require_relative 'jobs'

URL = ENV.fetch('REDIS_URL')
ENV['DATABASE_URL'] = "sqlite3:rails-#{ENV.fetch('PORT')}.sqlite3"
$stdout.sync = true

# The application.
class Shop < Rails::Application
  config.load_defaults 6.1
  config.root = Dir.pwd
  config.paths['config/routes.rb'] = File.join(__dir__, 'routes.rb')
  config.eager_load = false
  config.cache_classes = true
  config.hosts.clear
  config.log_level = :warn
  config.logger = Logger.new($stdout)
  config.secret_key_base = ENV.fetch('SESSION_SECRET')
  config.cache_store = :redis_cache_store, { url: URL, namespace: 'cache' }

  documented = eval(ENV.fetch('SESSION_RECIPE')) # rubocop:disable Security/Eval
  case ENV.fetch('STORE', '')
  when 'cache-store' then config.session_store :cache_store, expire_after: 90.minutes
  when 'json' then config.session_store :redis_store, servers: [URL, { serializer: JSON }], expire_after: 90.minutes
  else config.session_store :redis_store, **documented
  end
end

Devise.setup { require 'devise/orm/active_record' }

# A customer.
class User < ActiveRecord::Base
  devise :database_authenticatable
end

require_relative 'controllers'
Shop.initialize!
ActiveRecord::Schema.define do
  create_table(:users, force: true) { |table| table.string :email, :encrypted_password }
end
# The session holds the salt, so all instances need the same one.
hash = BCrypt::Engine.hash_secret('any', '$2a$04$abcdefghijklmnopqrstuu')
User.insert_all((17..99).map { |id| { id:, email: id.to_s, encrypted_password: hash } })
Rack::Handler::WEBrick.run(Shop, Host: ENV.fetch('HOST'), Port: ENV.fetch('PORT'), AccessLog: [])
