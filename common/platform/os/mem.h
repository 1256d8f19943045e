/*
 * mem - allocation that never returns nullptr. For platform code and services, never for pure
 * code.
 *
 * Running out of memory cannot be handled in the middle of a decision: the process says so
 * and aborts, and its supervisor starts it again. The caller owns the result and releases it
 * with free().
 */
#ifndef APM2_MEM_H
#define APM2_MEM_H

#include <stddef.h>

/* n * size zeroed bytes; aborts when the product overflows. */
void *mem_new(size_t n, size_t size) __attribute__((returns_nonnull, alloc_size(1, 2)));

void *mem_resize(void *memory, size_t size) __attribute__((returns_nonnull, alloc_size(2)));

char *mem_strdup(const char *text) __attribute__((returns_nonnull));

/* Formatted text of any length. */
char *mem_printf(const char *format, ...) __attribute__((returns_nonnull, format(printf, 1, 2)));

#endif
