/* The plain list that some plug-ins take from libslurm, such as that of QRMI. It is not safe between threads. */

#include <stdlib.h>

typedef struct link {
    void *item;
    struct link *next;
} link;

typedef struct {
    link *first;
    link **end;
    int count;
    void (*destroy)(void *item);
} list;

typedef struct {
    list *of;
    link **at;
} iterator;

/* Callers do not expect null. */
static void *allocate(size_t size) {
    void *memory = calloc(1, size);
    if (!memory) abort();
    return memory;
}

list *slurm_list_create(void (*destroy)(void *item)) {
    list *all = allocate(sizeof *all);
    all->end = &all->first;
    all->destroy = destroy;
    return all;
}

void slurm_list_append(list *all, void *item) {
    link *added = allocate(sizeof *added);
    added->item = item;
    *all->end = added;
    all->end = &added->next;
    all->count++;
}

int slurm_list_count(list *all) { return all ? all->count : 0; }

int slurm_list_is_empty(list *all) { return slurm_list_count(all) == 0; }

void slurm_list_destroy(list *all) {
    for (link *at = all->first, *next; at; at = next) {
        next = at->next;
        if (all->destroy) all->destroy(at->item);
        free(at);
    }
    free(all);
}

iterator *slurm_list_iterator_create(list *all) {
    iterator *made = allocate(sizeof *made);
    *made = (iterator){all, &all->first};
    return made;
}

void slurm_list_iterator_reset(iterator *walk) { walk->at = &walk->of->first; }

void slurm_list_iterator_destroy(iterator *walk) { free(walk); }

void *slurm_list_next(iterator *walk) {
    link *current = *walk->at;
    if (!current) return NULL;
    walk->at = &current->next;
    return current->item;
}
