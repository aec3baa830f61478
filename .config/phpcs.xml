<?xml version="1.0"?>
<!-- .ci/run checks the PHP of the apps for syntax errors and with PSR-12. They have no autoloader. -->
<ruleset name="apps">
  <rule ref="Generic.PHP.Syntax"/>
  <rule ref="PSR12">
    <exclude name="PSR1.Classes.ClassDeclaration"/>
    <exclude name="PSR1.Files.SideEffects"/>
  </rule>
</ruleset>
