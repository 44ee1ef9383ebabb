module kubectl-chain.test/pause

go 1.27.0
