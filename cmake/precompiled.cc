// Empty on purpose: the target that builds the precompiled headers (HapairTargets.cmake) needs a source file.
