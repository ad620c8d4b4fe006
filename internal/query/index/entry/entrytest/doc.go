// Package entrytest runs data-driven tests against compiled maps and reduces of any language, and
// provides a fake entry.MapContext for them.
//
// A script is a text file of cases, which are separated by "====". Each case has a definition, the
// items to map and, below "----", the expected entries.
//
//	# comment
//	from u in docs.Users select new { u.Name, City = LoadDocument(u.City, "Cities").Name }
//	+ cities/1 {"Name":"Oslo"}
//	> users/1 {"Name":"Ada","City":"cities/1"}
//	----
//	users/1: Name="Ada" City="Oslo"
//	loads cities/1
//	====
//
// Lines that start with + are documents that the map can load, and lines that start with > are the
// items to map, or the map results to reduce. The test flag -update rewrites the expected output.
package entrytest
