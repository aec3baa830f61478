# frozen_string_literal: true

# What all pages share.
class ApplicationController < ActionController::Base
  private

  def redis(&)
    Sidekiq.redis(&)
  end

  def default_render
    head :ok
  end
end

# The pages that use the session.
class SessionsController < ApplicationController
  def new
    render plain: { authenticity_token: form_authenticity_token }.to_query
  end

  # What Devise::SessionsController#create does, with the fields that all these apps have.
  def create
    request.params[:user] = { email: params[:user], password: params[:password] }
    allow_params_authentication!
    sign_in(:user, warden.authenticate!(scope: :user))
  end

  def show
    render plain: [current_user&.id, session[:cart].to_i, session[:note].to_s.size].join(',')
  end

  def destroy
    redis { |client| client.call('SOJOURN.REVOKE', current_user.id) } if params[:everywhere]
    sign_out
    flash[:notice] = 'Signed out successfully.'
  end

  def cart
    render plain: (session[:cart] = session[:cart].to_i + 1)
  end

  def large
    session[:note] = 'Leave it at the door. ' * 100
  end

  def failed_form
    flash[:input] = request.query_parameters.to_hash
    store_location_for(:user, request.fullpath)
  end

  def slow
    session[:visits] = session[:visits].to_i + 1
    TCPSocket.open('127.0.0.1', params[:gate], &:read)
  end
end

# The pages with a cache, a lock, a rate limit and jobs.
class PagesController < ApplicationController
  UNLOCK = "if redis.call('GET', KEYS[1]) == ARGV[1] then redis.call('DEL', KEYS[1]) end"

  def page
    Rails.cache.write("users/#{params[:id]}", User.find(params[:id])) if ENV['CACHE_MODELS']
    render plain: Rails.cache.fetch("order/#{params[:id]}") { create_order }['version']
  end

  def invalidate
    Rails.cache.delete("order/#{params[:id]}")
  end

  def lock
    yes_or_no(redis { |client| client.set("lock:#{params[:name]}", params[:owner], nx: true, ex: 3600) })
  end

  def unlock
    redis { |client| client.eval(UNLOCK, ["lock:#{params[:name]}"], [params[:owner]]) }
  end

  def limited
    yes_or_no(redis { |client| client.incr("limit:#{params[:client]}") } <= 3)
  end

  def job
    RecordJob.perform_async(params[:id])
  end

  def bulk
    RecordJob.perform_bulk(params[:ids].split(',').zip)
  end

  private

  def create_order
    { 'user_id' => params[:id], 'version' => params[:version], 'padding' => SecureRandom.hex(params[:size].to_i / 2) }
  end

  def yes_or_no(answer)
    render plain: answer ? 'yes' : 'no'
  end
end
