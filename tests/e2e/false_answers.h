/*
 * false_answers - true answers to reads, made false in the ways that false_reads.c lists.
 */
#ifndef APM2_TESTS_FALSE_ANSWERS_H
#define APM2_TESTS_FALSE_ANSWERS_H

#include <jansson.h>

#include "common/pure/read/row.h"
#include "common/pure/read/typed_read.h"

enum lie {
    LIE_INVENT,
    LIE_HIDE,
    LIE_REORDER,
    LIE_DETAILS,
    LIE_PAST,
    LIE_SILENT,
    LIE_REFUSE,
    LIE_OLD,
    LIE_BODY,
    LIE_DIGEST,
    LIE_WITHHOLD,
    LIE_ABRIDGE,
    LIE_NONE,
};

/* These lies concern only bodies and their digests. All other answers stay true. */
static inline bool lie_is_about_bodies(enum lie lie)
{
    return lie >= LIE_BODY && lie <= LIE_ABRIDGE;
}

struct roster;
/* false_reads.c: how this node answers the next question. */
enum lie false_reads_choose(const struct roster *roster);

/* Changes the answer to the question with these arguments. False: it is to be NOT_FOUND instead. */
bool false_answer(enum lie lie, const json_t *args, json_t *answer);

/* The page has its facts. The result borrows from static memory. */
struct wire_page false_page(enum lie lie, enum row_table table, const struct wire_page *page);
/* The same for a page of objects, which may be a witness's. */
struct wire_page false_object_page(enum lie lie, const struct wire_page *page);

/* false_bodies.c: tells a lie about bodies. False: the reply offers no occasion for it. A changed
 * reply borrows from static memory. To withhold it is the caller's part. */
bool false_body(enum lie lie, struct typed_reply *reply);
/* false_reads.c: notes how the reply to this request is to be changed. */
struct client_ref;
struct read_request;
void false_reads_note(const struct client_ref *client, const struct read_request *request,
                      enum lie lie);
/* Answers like a node that does not know the query. */
struct clients;
void false_reads_refuse_unknown(struct clients *clients, const struct client_ref *client);

#endif
