// Lets `import` find packages in NODE_PATH, as `require` does: node --import ./node_path.mjs SCRIPT
//
// The tests and benchmarks install their packages into the target directory, not beside their scripts.
import { registerHooks } from 'node:module';
import { pathToFileURL } from 'node:url';

const installed = pathToFileURL(`${process.env.NODE_PATH}/`).href;

registerHooks({
  resolve(specifier, context, nextResolve) {
    try {
      return nextResolve(specifier, context);
    } catch (error) {
      // the second code is that of a module in a `data:` URL, which has no folder
      if (!['ERR_MODULE_NOT_FOUND', 'ERR_UNSUPPORTED_RESOLVE_REQUEST'].includes(error.code)) throw error;
      return nextResolve(specifier, { ...context, parentURL: installed });
    }
  },
});
