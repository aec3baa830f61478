# frozen_string_literal: true

# Devise sets up Warden only for routes that Rails loads from a file.
Shop.routes.draw do
  devise_for :users, skip: :all
  get 'sign-in' => 'sessions#new'
  post 'sign-in' => 'sessions#create'
  get 'session' => 'sessions#show'
  get 'sign-out' => 'sessions#destroy'
  %w[cart large failed-form slow].each { |page| get page => "sessions##{page.underscore}" }
  %w[page invalidate lock unlock limited job bulk].each { |page| get page => "pages##{page}" }
end
