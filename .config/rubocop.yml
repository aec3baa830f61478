# .ci/run checks the Ruby of the apps with RuboCop's default rules.
AllCops:
  TargetRubyVersion: 3.1
  NewCops: disable
  SuggestExtensions: false
