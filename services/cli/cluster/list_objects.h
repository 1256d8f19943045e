/*
 * list_objects - a service's list of leases, keys or schemas as a table or as JSON.
 */
#ifndef APM2_CLI_LIST_OBJECTS_H
#define APM2_CLI_LIST_OBJECTS_H

#include <jansson.h>

#include "services/cli/line/say.h"

struct object_list {
    const char *service;     /* whose; NULL = consensus */
    const char *verb;        /* the query, and the answer's member: "leases" */
    const char *filter_name; /* argument that names one, NULL = all */
    const char *filter;
    const char *absence; /* said of a filter that matches nothing: "is not leased"; may be NULL */
    const char *const *columns; /* members, also the headers */
    uint32_t n_columns;
    /* The order of the table's rows: for qsort, of two `json_t *`. NULL = as they come. */
    int (*compare)(const void *a, const void *b);
    const char *flag; /* a further argument of the query, set to true; may be NULL */
    void (*print_more)(const json_t *body); /* text below the table; may be NULL */
};

/* Asks, prints, returns the exit code. Naming one that is not there is NOT_FOUND. */
int list_objects(const struct invocation *invocation, const struct object_list *list);

/* The two halves of list_objects, for a command that changes the list in between. The body has the
 * objects of all pages as its member `list->verb`, and belongs to the caller. */
WARN_UNUSED enum apm_err list_objects_ask(const struct invocation *invocation,
                                          const struct object_list *list, json_t **ret_body,
                                          struct command_error *ret_error);
void list_objects_print(const struct invocation *invocation, const struct object_list *list,
                        const json_t *body);
/* Only the table, of the columns that `list` names. */
void list_objects_table(const struct object_list *list, const json_t *objects);

#endif
