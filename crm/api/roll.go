package api

func (s *Server) rollRoutes() []route { return nil }
