package monitorapi

import (
	"fmt"
	"strconv"
	"time"

	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/server/monitor/diagnosis"
	"github.com/rookerydb/rookery/internal/server/openapi"
	"github.com/rookerydb/rookery/internal/server/security/access"
)

func (h *handler) diagnosisRoutes() []web.Route {
	return web.InGroup("Node and cluster", []web.Route{
		{
			Method: "GET", Path: "/admin/debug/cluster-info-package", Permission: access.Operate,
			Handler:   h.getClusterInfoPackage,
			Summary:   "Returns the debug packages of all nodes as one ZIP file.",
			Query:     []openapi.Param{{"database", "string[]", "database names (default: all open databases)"}},
			Responses: []string{"200 application/zip"},
		},
		{
			Method: "GET", Path: "/admin/debug/cpu", Permission: access.Operate,
			Handler: h.getCPU,
			Summary: "Profiles the node, and returns the CPU time of each index, task, operation and query, largest first.",
			Query:   []openapi.Param{{"seconds", "number = 2", "how long to measure; 60 at most"}},
			Responses: []string{`200 {Seconds: number, Cores: int, CpuSeconds: number, Memory: MemoryBudget,
				Results: {Kind: string, Database: string, Name: string, CpuSeconds: number, Share: number, Function: string}[]}`},
		},
	})
}

func (h *handler) getCPU(r *web.Request) error {
	duration := diagnosis.ProfileDefault
	if text := r.Params.Get("seconds"); text != "" {
		seconds, err := strconv.ParseFloat(text, 64)
		if limit := diagnosis.ProfileMax.Seconds(); err != nil || !(seconds > 0 && seconds <= limit) {
			return &web.InvalidError{What: "parameter seconds", Value: text, Want: fmt.Sprintf("a number above 0 and at most %g", limit)}
		}
		duration = time.Duration(seconds * float64(time.Second))
	}
	report, err := h.server.Diagnosis().ProfileCPU(r.HTTP.Context(), duration)
	if err != nil {
		return err
	}
	return r.JSON(diagnosis.TopReport{CPUReport: report, Memory: diagnosis.NewBudgetReport(h.server.Memory().Stats())})
}
