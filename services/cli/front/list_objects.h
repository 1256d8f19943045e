/*
 * list_objects - a service's list of leases, keys or schemas as a table or as JSON.
 *
 * A list may have millions of objects, so each page becomes the text to print as soon as it
 * arrives. Nothing is printed before the list is complete.
 */
#ifndef APM2_CLI_LIST_OBJECTS_H
#define APM2_CLI_LIST_OBJECTS_H

#include <jansson.h>

#include "services/cli/line/say.h"

struct object_list {
    const char *service;     /* whose; nullptr = consensus */
    const char *verb;        /* the query, and the answer's member: "leases" */
    const char *filter_name; /* argument that names one, nullptr = all */
    const char *filter;
    const char
        *prefix; /* validators may leave out the objects whose names lack it; may be nullptr */
    const char
        *absence; /* said of a filter that matches nothing: "is not leased"; may be nullptr */
    const char *const *columns; /* members, also the headers */
    uint32_t n_columns;
    uint32_t n_optional; /* each of so many last columns is left out if no object has it */
    /* The member with a key whose name is added: to JSON, and as a further column if any key has
     * one. May be NULL. list_objects_table expects the names in its objects (key_namer_add). */
    const char *named;
    /* Whether an object is shown. nullptr = all are. */
    bool (*keeps)(void *context, const json_t *object);
    void *context;
    /* A new text by whose bytes the table's rows are sorted. nullptr = as they come. */
    char *(*sort_key)(const json_t *object);
    bool sorts_json;  /* too */
    const char *flag; /* a further argument of the query, set to true; may be nullptr */
    void (*print_more)(const json_t *body); /* text below the table; may be nullptr */
};

/* Asks, prints, returns the exit code. Naming one that is not there is NOT_FOUND. */
int list_objects(const struct invocation *invocation, const struct object_list *list);

/* Only the table, of the columns that `list` names. */
void list_objects_table(const struct object_list *list, const json_t *objects);

#endif
