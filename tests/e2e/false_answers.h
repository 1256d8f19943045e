/*
 * false_answers - true answers to reads, made false in the ways that false_reads.c lists.
 */
#ifndef APM2_TESTS_FALSE_ANSWERS_H
#define APM2_TESTS_FALSE_ANSWERS_H

#include <jansson.h>

#include "common/pure/read/row.h"

enum lie {
    LIE_INVENT,
    LIE_HIDE,
    LIE_REORDER,
    LIE_DETAILS,
    LIE_PAST,
    LIE_SILENT,
    LIE_REFUSE,
    LIE_OLD,
    LIE_NONE,
};

struct roster;
/* false_reads.c: how this node answers the next question. */
enum lie false_reads_choose(const struct roster *roster);

/* Changes the answer to the question with these arguments. False: it is to be NOT_FOUND instead. */
bool false_answer(enum lie lie, const json_t *args, json_t *answer);

/* The page has its facts. The result borrows from static memory. */
struct wire_page false_page(enum lie lie, enum row_table table, const struct wire_page *page);
/* The same for a page of objects, which may be a witness's. */
struct wire_page false_object_page(enum lie lie, const struct wire_page *page);

#endif
