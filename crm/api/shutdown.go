package api

func (s *Server) shutdownRoutes() []route { return nil }
