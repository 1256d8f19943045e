/*
 * etcd_answer - parses an answer of etcd's JSON API.
 *
 * No I/O. jansson reads a string character by character, which takes longer than etcd needs to send
 * it. So the values of a page, which are plain base64, are taken out of the text beforehand.
 */
#ifndef APM2_ETCD_ANSWER_H
#define APM2_ETCD_ANSWER_H

#include <jansson.h>

/* Gives what json_loads gives. nullptr: it is not JSON. */
json_t *etcd_answer_parse(const char *text);

#endif
