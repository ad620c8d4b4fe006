//go:build !purego

#include "textflag.h"
#include "instructions_arm64.h"

// V0 to V3 are four independent accumulators, which hide the latency of an addition.
#define CLEAR_ACCUMULATORS \
	VEOR V0.B16, V0.B16, V0.B16; \
	VEOR V1.B16, V1.B16, V1.B16; \
	VEOR V2.B16, V2.B16, V2.B16; \
	VEOR V3.B16, V3.B16, V3.B16

// MULTIPLY_ADD accumulates the products of V4 to V7 and the next 16 floats at R0.
#define MULTIPLY_ADD \
	VLD1.P 64(R0), [V16.S4, V17.S4, V18.S4, V19.S4]; \
	VFMLA  V4.S4, V16.S4, V0.S4;                     \
	VFMLA  V5.S4, V17.S4, V1.S4;                     \
	VFMLA  V6.S4, V18.S4, V2.S4;                     \
	VFMLA  V7.S4, V19.S4, V3.S4

// SUM_ACCUMULATORS leaves the sum of all lanes in F0.
#define SUM_ACCUMULATORS \
	FADDP_4S(1, 0, 0); \
	FADDP_4S(3, 2, 2); \
	FADDP_4S(2, 0, 0); \
	FADDP_4S(0, 0, 0); \
	FADDP_4S(0, 0, 0)

// ADD_SUMS adds the eight 16-bit lanes of a register to the next integers at R3.
#define ADD_SUMS(low, all) \
	VLD1    (R3), [V4.S4, V5.S4]; \
	VUADDW  low, V4.S4, V4.S4;    \
	VUADDW2 all, V5.S4, V5.S4;    \
	VST1.P  [V4.S4, V5.S4], 32(R3)

// func dot(x *float32, y *byte, n int) float32
TEXT ·dot(SB), NOSPLIT, $0-28
	MOVD x+0(FP), R0
	MOVD y+8(FP), R1
	MOVD n+16(FP), R2
	CLEAR_ACCUMULATORS

loop:
	VLD1.P 64(R1), [V4.B16, V5.B16, V6.B16, V7.B16]
	MULTIPLY_ADD
	SUBS   $16, R2
	BGT    loop

	SUM_ACCUMULATORS
	FMOVS F0, ret+24(FP)
	RET

// func dotInt8(x *float32, y *byte, n int) float32
TEXT ·dotInt8(SB), NOSPLIT, $0-28
	MOVD x+0(FP), R0
	MOVD y+8(FP), R1
	MOVD n+16(FP), R2
	CLEAR_ACCUMULATORS

loop:
	VLD1.P 16(R1), [V20.B16]
	SXTL_8H(20, 21)
	SXTL2_8H(20, 22)
	SXTL_4S(21, 4)
	SXTL2_4S(21, 5)
	SXTL_4S(22, 6)
	SXTL2_4S(22, 7)
	SCVTF_4S(4, 4)
	SCVTF_4S(5, 5)
	SCVTF_4S(6, 6)
	SCVTF_4S(7, 7)
	MULTIPLY_ADD
	SUBS   $16, R2
	BGT    loop

	SUM_ACCUMULATORS
	FMOVS F0, ret+24(FP)
	RET

// func scan(sums *[32]int32, table, codes *byte, n int)
TEXT ·scan(SB), NOSPLIT, $0-32
	MOVD  sums+0(FP), R3
	MOVD  table+8(FP), R0
	MOVD  codes+16(FP), R1
	MOVD  n+24(FP), R2
	VMOVI $15, V16.B16
	CLEAR_ACCUMULATORS

loop:
	VLD1.P  16(R1), [V4.B16]
	VLD1.P  16(R0), [V6.B16]
	VUSHR   $4, V4.B16, V5.B16
	VAND    V16.B16, V4.B16, V4.B16
	VTBL    V4.B16, [V6.B16], V4.B16
	VTBL    V5.B16, [V6.B16], V5.B16
	VUADDW  V4.B8, V0.H8, V0.H8
	VUADDW2 V4.B16, V1.H8, V1.H8
	VUADDW  V5.B8, V2.H8, V2.H8
	VUADDW2 V5.B16, V3.H8, V3.H8
	SUBS    $16, R2
	BGT     loop

	ADD_SUMS(V0.H4, V0.H8)
	ADD_SUMS(V1.H4, V1.H8)
	ADD_SUMS(V2.H4, V2.H8)
	ADD_SUMS(V3.H4, V3.H8)
	RET

// func estimate(out *[32]float32, sums *[32]int32, entries *byte, c *Coefficients) float32
TEXT ·estimate(SB), NOSPLIT, $0-36
	MOVD  out+0(FP), R3
	MOVD  sums+8(FP), R0
	MOVD  entries+16(FP), R1
	MOVD  c+24(FP), R4
	VLD3R (R4), [V16.S4, V17.S4, V18.S4]
	MOVD  $0xFF800000, R4
	VDUP  R4, V0.S4                      // the maximum starts at negative infinity
	MOVD  $20, R4
	MOVD  $32, R2

loop:
	VLD1.P (R1)(R4), V1.D[0]
	VLD1.P (R1)(R4), V1.D[1]
	VLD1.P (R1)(R4), V2.D[0]
	VLD1.P (R1)(R4), V2.D[1]
	VUZP1  V2.S4, V1.S4, V3.S4 // four offsets
	VUZP2  V2.S4, V1.S4, V4.S4 // four factors
	VLD1.P 16(R0), [V5.S4]
	SCVTF_4S(5, 5)
	VMOV   V18.B16, V6.B16
	VFMLA  V17.S4, V5.S4, V6.S4
	FADD_4S(16, 3, 3)
	VFMLA  V4.S4, V6.S4, V3.S4
	VST1.P [V3.S4], 16(R3)
	FMAX_4S(3, 0, 0)
	SUBS   $4, R2
	BGT    loop

	FMAXV_4S(0, 0)
	FMOVS F0, ret+32(FP)
	RET

// func prefetch(data *byte, n int)
TEXT ·prefetch(SB), NOSPLIT, $0-16
	MOVD data+0(FP), R0
	MOVD n+8(FP), R1

loop:
	PRFM (R0), PLDL1KEEP
	ADD  $64, R0
	SUBS $64, R1
	BGT  loop
	RET
