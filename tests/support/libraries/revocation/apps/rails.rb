# A Rails app with Devise, and its sessions in redis-actionpack. instances.py describes its pages and variables.
require 'logger'
require 'socket'
require 'rails'
require 'active_record/railtie'
require 'action_controller/railtie'
require 'bcrypt'
require 'devise'
require 'redis-actionpack'
require 'rack/handler/webrick'

URL = ENV.fetch('REDIS_URL')
OPTIONS = { key: '_shop_session', expire_after: 90.minutes }.freeze
ENV['DATABASE_URL'] = "sqlite3:rails-#{ENV.fetch('PORT')}.sqlite3"

class Shop < Rails::Application
  config.load_defaults 6.1
  config.root = Dir.pwd
  config.paths['config/routes.rb'] = File.join(__dir__, 'rails_routes.rb')
  config.eager_load = false
  config.cache_classes = true
  config.hosts.clear
  config.log_level = :warn
  $stdout.sync = true
  config.logger = Logger.new($stdout)
  config.secret_key_base = 'a secret for this test'
  config.cache_store = :redis_cache_store, { url: URL }
  case ENV.fetch('STORE', '')
  when 'cache-store' then config.session_store :cache_store, **OPTIONS
  when 'json' then config.session_store :redis_store, servers: [URL, { serializer: JSON }], **OPTIONS
  else config.session_store :redis_store, servers: [URL], **OPTIONS
  end
end

Devise.setup { require 'devise/orm/active_record' }

class User < ActiveRecord::Base
  devise :database_authenticatable
end

class ApplicationController < ActionController::Base; end

class PagesController < ApplicationController
  def form
    render plain: { authenticity_token: form_authenticity_token }.to_query
  end

  # What Devise::SessionsController#create does, with the fields that all these apps have.
  def create
    request.params[:user] = { email: params[:user], password: params[:password] }
    allow_params_authentication!
    sign_in(:user, warden.authenticate!(scope: :user))
  end

  def user
    render plain: current_user&.id.to_s
  end

  def destroy
    Redis.new(url: URL).call('SOJOURN.REVOKE', current_user.id) if params[:everywhere]
    sign_out
    flash[:notice] = 'Signed out successfully.'
  end

  def large
    session[:note] = 'Leave it at the door. ' * 100
  end

  def slow
    session[:visits] = session[:visits].to_i + 1
    TCPSocket.open('127.0.0.1', params[:gate], &:read)
  end

  def failed_form
    flash[:input] = request.query_parameters.to_hash
    store_location_for(:user, request.fullpath)
  end

  def cache_records
    Rails.cache.write("order/#{params[:user]}", { 'user_id' => params[:user], 'total' => 1990 })
    Rails.cache.write("users/#{params[:user]}", User.find(params[:user]))
  end

  def cached
    render plain: Rails.cache.read("order/#{params[:user]}")&.fetch('user_id').to_s
  end

  private

  def default_render
    head :ok
  end
end

Shop.initialize!

ActiveRecord::Schema.define do
  create_table(:users) { |table| table.string :email, :encrypted_password }
end

# The session holds the salt, so all instances need the same one.
PASSWORD_HASH = BCrypt::Engine.hash_secret('any', '$2a$04$abcdefghijklmnopqrstuu')
[1, 17, 18, 19, 20, 21].each { |id| User.create!(id: id, email: id.to_s, encrypted_password: PASSWORD_HASH) }

Rack::Handler::WEBrick.run(Shop, Host: '127.0.0.1', Port: ENV.fetch('PORT'))
