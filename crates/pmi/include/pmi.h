/* PMI-1, as far as Muster's libpmi implements it. Each function returns PMI_SUCCESS or an error. */
#ifndef MUSTER_PMI_H
#define MUSTER_PMI_H

#ifdef __cplusplus
extern "C" {
#endif

#define PMI_SUCCESS 0
#define PMI_FAIL (-1)
#define PMI_ERR_INIT 1
#define PMI_ERR_NOMEM 2
#define PMI_ERR_INVALID_ARG 3
#define PMI_ERR_INVALID_KEY 4
#define PMI_ERR_INVALID_KEY_LENGTH 5
#define PMI_ERR_INVALID_VAL 6
#define PMI_ERR_INVALID_VAL_LENGTH 7
#define PMI_ERR_INVALID_LENGTH 8
#define PMI_ERR_INVALID_NUM_ARGS 9
#define PMI_ERR_INVALID_ARGS 10
#define PMI_ERR_INVALID_NUM_PARSED 11
#define PMI_ERR_INVALID_KEYVALP 12
#define PMI_ERR_INVALID_SIZE 13
#define PMI_ERR_INVALID_KVS 14

typedef int PMI_BOOL;
#define PMI_FALSE 0
#define PMI_TRUE 1

int PMI_Init(int *spawned);
int PMI_Initialized(PMI_BOOL *initialized);
int PMI_Finalize(void);
int PMI_Abort(int exit_code, const char *message);
int PMI_Barrier(void);

int PMI_Get_size(int *size);
int PMI_Get_universe_size(int *size);
int PMI_Get_rank(int *rank);
int PMI_Get_appnum(int *number);
int PMI_Get_clique_size(int *size);
int PMI_Get_clique_ranks(int *ranks, int capacity);
int PMI_Get_id(char *id, int capacity);
int PMI_Get_kvs_domain_id(char *id, int capacity);
int PMI_Get_id_length_max(int *length);

int PMI_KVS_Get_my_name(char *space, int capacity);
int PMI_KVS_Get_name_length_max(int *length);
int PMI_KVS_Get_key_length_max(int *length);
int PMI_KVS_Get_value_length_max(int *length);
int PMI_KVS_Put(const char *space, const char *key, const char *value);
int PMI_KVS_Commit(const char *space);
int PMI_KVS_Get(const char *space, const char *key, char *value, int capacity);

#ifdef __cplusplus
}
#endif
#endif
