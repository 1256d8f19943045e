/*
 * json_field - one member of a jansson object, of one form, or false.
 *
 * For documents that people edit: what is missing, of another type or out of
 * bounds is refused, and the caller names the field.
 */
#ifndef APM2_JSON_FIELD_H
#define APM2_JSON_FIELD_H

#include <jansson.h>

#include "common/pure/base/ids.h"

/* A string of 1..capacity - 1 bytes without zeros, copied with its final zero. */
bool json_field_text(const json_t *object, const char *name, char *ret_text, size_t capacity);
/* Exactly 2 * size hex digits. */
bool json_field_hex(const json_t *object, const char *name, size_t size, void *ret_bytes);
bool json_hex(const json_t *value, size_t size, void *ret_bytes);
/* A non-negative integer. */
bool json_field_u64(const json_t *object, const char *name, uint64_t max, uint64_t *ret_value);
/* 1..65535. */
bool json_field_port(const json_t *object, const char *name, uint16_t *ret_port);

/* Members of an answer; 0, "" or false when absent. */
uint64_t json_u64(const json_t *object, const char *name);
const char *json_text(const json_t *object, const char *name);
bool json_flag(const json_t *object, const char *name);

/* The bytes of a string, which may include zeros. It is empty for any other value. */
struct span json_span(const json_t *value);

/* A new string of lower-case hex. The first takes at most 64 bytes, and the second any number. */
json_t *json_of_hex(const void *bytes, size_t size);
json_t *json_of_span_hex(struct span bytes);

/* A new array of the words of a UTF-8 text, which has blanks between them. */
json_t *json_words(const char *text);

/* Sets a member, and takes over the value. Neither the object nor the value is nullptr (MUST). */
void json_set(json_t *object, const char *name, json_t *value);
void json_set_u64(json_t *object, const char *name, uint64_t value);

/* Turns the value into text, and releases it. The caller frees the text. */
char *json_into_text(json_t *value, size_t flags);
#endif
