/*
 * json_show - JSON as it was written, for people and programs alike.
 *
 * A real has its shortest exact form, so 19.99 stays 19.99. Text in any script stays as it is, and
 * characters that could hide or reorder it (utf8_is_hidden) are escaped.
 */
#ifndef APM2_JSON_SHOW_H
#define APM2_JSON_SHOW_H

#include <jansson.h>
#include <stdio.h>

/* A new string of any bytes, in which U+FFFD stands for each byte that is not UTF-8. */
json_t *json_of_bytes(const char *bytes);

/* As json_dumps with JSON_ENCODE_ANY, so nullptr gives nullptr. Free the text. */
char *json_show(const json_t *json, size_t flags);
/* The same into a file, with a newline. */
void json_show_line(const json_t *json, FILE *file, size_t flags);

#endif
