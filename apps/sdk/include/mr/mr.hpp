// SPDX-License-Identifier: Apache-2.0
// A plugin that includes this file may have any licence.

// The whole API for plugin authors. A plugin includes this header and links no Millrace library.
//
//   #include <mr/mr.hpp>
//   #include <mr/utf8.hpp>
//   struct WordCount : mr::Job<mr::View, uint64_t> {
//     void map(View line, Emit& emit) {
//       for (View word : mr::utf8_words(line)) emit(word, 1);
//     }
//     using Reduce = mr::Sum;  // a fold, so it is also the combiner
//   };
//   MR_JOB(WordCount);
//
//   g++ -std=c++20 -O2 -shared -fPIC $(pkg-config --cflags mr) wordcount.cpp -o wordcount.so
//   mrsubmit run --local wordcount.so books/ -o out
//
// types codec number key_parts  keys and values, their order, their groups
// emit values out               the arguments of map and reduce
// file                          files that a job reads itself
// formats                       rows of CSV, JSON lines and key-value files
// rows                          tables: MR_COLUMNS, mr::Rows, mr::Filter, dates and decimals
// join lookup                   two tables by a key; a small table in memory
// side_rows column_param        a side table, row by row; columns that the user chooses
// json_object json_value        a line of JSON, and the values nested in it
// value_text json               values as text, JSON and CSV
// job folds                     the base classes of jobs, and the named reduces
// aggregates                    several sums, counts and the like in one named reduce
// statistics                    variances, quantiles and distinct values; needs its own #include
// text                          ASCII words, fields, to<T>
// utf8                          words and lower case in any language; needs its own #include
// task param                    the attempt, parameters, counters, side files
// real_counter                  counters of doubles
// plugin                        MR_JOB
#pragma once

#if __cplusplus <= 201703L
#error "Millrace plugins need -std=c++20"
#else
#include <mr/column_param.hpp>
#include <mr/plugin.hpp>
#include <mr/real_counter.hpp>
#include <mr/side_rows.hpp>
#endif
