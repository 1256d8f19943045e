/*
 * wrap - puts a function of the simulator in the place of another one, at link time.
 *
 * The build finds each line that begins with WRAP, and passes --wrap to the linker for it.
 */
#ifndef APM2_WHOLE_WRAP_H
#define APM2_WHOLE_WRAP_H

/* Begins the definition. The original stays available as real_<name>. */
#define WRAP(type, name, ...)                                                                      \
    type real_##name(__VA_ARGS__) __asm__("__real_" #name);                                        \
    type wrap_##name(__VA_ARGS__) __asm__("__wrap_" #name);                                        \
    type wrap_##name(__VA_ARGS__)

#endif
