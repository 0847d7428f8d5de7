package api

func (s *Server) execRoutes() []route { return nil }
