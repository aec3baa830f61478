# Has Rails with Devise and redis-actionpack store one session in Redis: ruby rails.rb PORT visitor|user
require 'logger'
require 'rails'
require 'active_record/railtie'
require 'action_controller/railtie'
require 'devise'
require 'redis-actionpack'

PORT, WHAT = ARGV
ENV['DATABASE_URL'] = 'sqlite3::memory:'

class Shop < Rails::Application
  config.load_defaults 6.1
  config.eager_load = false
  config.hosts << 'shop.example.com'
  config.logger = Logger.new($stderr, level: :error)
  config.log_level = :error
  config.secret_key_base = SecureRandom.hex(64)
  config.session_store :redis_store, redis_server: "redis://127.0.0.1:#{PORT}", expire_after: 3600
end
Devise.setup { require 'devise/orm/active_record' }

class User < ActiveRecord::Base
  devise :database_authenticatable
end

# Devise must know its users when Rails starts, or Warden stores the whole record instead of its ID
Shop.routes.prepend do
  devise_for :users, skip: :all
  root 'pages#show'
end
Shop.initialize!
ActiveRecord::Base.connection.create_table(:users) { |table| table.string :email, :encrypted_password }

class PagesController < ActionController::Base
  def show
    sign_in User.create!(id: 17, email: 'ada@example.com', password: 'correct horse battery') if WHAT == 'user'
    raise 'Warden has stored more than an ID' if signed_in? && session['warden.user.user.key'][0] != [17]

    render plain: form_authenticity_token
  end
end

response = Rack::MockRequest.new(Shop).get('https://shop.example.com/', 'HTTP_HOST' => 'shop.example.com')
abort "rails.rb: the page has the status #{response.status}" unless response.ok?
