# The routes of rails.rb. Devise sets up Warden only for routes that Rails loads from a file.
Shop.routes.draw do
  devise_for :users, skip: :all
  get 'sign-in' => 'pages#form'
  post 'sign-in' => 'pages#create'
  get 'user' => 'pages#user'
  get 'sign-out' => 'pages#destroy'
  get 'large' => 'pages#large'
  get 'slow' => 'pages#slow'
  get 'failed-form' => 'pages#failed_form'
  get 'cache' => 'pages#cache_records'
  get 'cached' => 'pages#cached'
end
